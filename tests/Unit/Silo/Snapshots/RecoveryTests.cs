using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// A council that is founded anew from a seat which lacks the last decrees: the silos still hold what those brought.
/// </summary>
public sealed class RecoveryTests
{
    private readonly CouncilBench _council = new();

    [Fact]
    public void Nothing_that_the_lost_decrees_may_have_given_out_is_given_out_again()
    {
        SiloId silo = _council.Join("a", 8 * CouncilBench.Extent);
        _council.Allocate(_council.Session(), CouncilBench.Extent, "kept");
        byte[] seen = CouncilSnapshot.Encode(_council.Machine);
        SessionId session = _council.Session();
        SegmentResult lost = _council.Allocate(session, CouncilBench.Extent, "lost");
        _council.Say(new Resize(session, lost.Segment, CouncilBench.Extent / 2));
        _council.Say(new BeginSnapshot("lost", 1000));
        ulong snapshot = Newest;
        (ulong drop, ulong view) = (_council.Drops(silo)[^1].Sequence, _council.Machine.ViewDecree);

        Assert.True(CouncilSnapshot.TryDecode(seen, out CouncilMachine? machine));
        _council.Machine = machine;
        machine.Refound(7);
        // Its pages are dropped, though this council never heard of it.
        Drop freed = Assert.Single(Assert.IsType<DropsAnswer>(machine.Query(new Audit([lost.Segment]))).Drops);
        Assert.True(freed.Freed);
        SessionId next = _council.Session();
        Assert.NotEqual(session, next);
        Assert.True(machine.ViewDecree > view, "the silos take the view for an old one");
        SegmentResult made = _council.Allocate(next, CouncilBench.Extent, "next");
        Assert.True(
            made.Segment.Value > lost.Segment.Value,
            "a new segment has the number of one whose pages are still there"
        );
        Assert.True(made.Token > lost.Token, "a new writer's token is older than what the silos have recorded");
        _council.Say(new Resize(next, made.Segment, CouncilBench.Extent / 2));
        Assert.True(
            _council.Drops(silo)[^1].Sequence > drop,
            "the silo takes the drop for one that it has carried out"
        );
        _council.Say(new BeginSnapshot("next", 1000));
        Assert.True(Newest > snapshot, "a restore takes the lost snapshot for the newest");
        machine.Verify();
    }

    private ulong Newest =>
        Assert.IsType<SnapshotsAnswer>(_council.Machine.Query(new ListSnapshots())).Snapshots[^1].Id;
}
