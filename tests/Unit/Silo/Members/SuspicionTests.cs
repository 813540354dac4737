using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Tests.Unit.Core;

/// <summary>What becomes of pages whose silos are missed at the same time.</summary>
public sealed class SuspicionTests
{
    private readonly CouncilBench _council = new(16);
    private readonly SiloId _first,
        _second;
    private readonly int _shard;

    public SuspicionTests()
    {
        (_first, _second) = (_council.Join("a", 8 * CouncilBench.Extent), _council.Join("b", 8 * CouncilBench.Extent));
        SessionId session = _council.Session();
        _shard = Assert
            .IsType<SegmentResult>(_council.Say(new Allocate(session, 0, CouncilBench.Extent, 2, 0, default)))
            .FirstShard.Value;
        Assert.Equal([_first, _second], Holders().OrderBy(static silo => silo.Value));
    }

    [Fact]
    public void Who_is_missed_together_with_all_others_keeps_what_it_holds()
    {
        _council.Say(new SuspectTogether([Life(_first), Life(_second)]));
        Assert.Equal([_first, _second], Holders().OrderBy(static silo => silo.Value));
        _council.Machine.Verify();
    }

    [Fact]
    public void Who_is_heard_again_goes_on_without_who_is_still_missed()
    {
        _council.Say(new SuspectTogether([Life(_first), Life(_second)]));
        _council.Say(new Resume(_second, _council.Life(_second)));
        Assert.Equal([_second], Holders());
        // The other was dead: it comes back with nothing, and nothing is lost.
        _council.Join("a", 8 * CouncilBench.Extent);
        Assert.Equal(ShardState.Served, _council.View.Shards[_shard].State);
        Assert.Equal(_second, Holders()[0]);
        _council.Machine.Verify();
    }

    [Fact]
    public void Whose_other_holder_is_heard_gives_way()
    {
        _council.Say(new SuspectTogether([Life(_first)]));
        Assert.Equal([_second], Holders());
    }

    [Fact]
    public void Lives_that_are_over_are_passed_over()
    {
        SiloLife before = Life(_first);
        _council.Join("a", 8 * CouncilBench.Extent);
        Assert.Equal(RumError.None, _council.Say(new SuspectTogether([before])).Error);
        Assert.Equal(MemberState.Up, _council.View.Members.Single(member => member.Id == _first).State);
    }

    [Fact]
    public void The_log_keeps_all_of_them()
    {
        byte[] buffer = new byte[64];
        var writer = new SpanWriter(buffer);
        var said = new SuspectTogether([Life(_first), Life(_second)]);
        writer.Put(said, CommandRows.AnyCommand);
        var reader = new SpanReader(buffer.AsSpan(0, writer.Length));
        Assert.Equal(said.Silos, Assert.IsType<SuspectTogether>(reader.Get(CommandRows.AnyCommand)).Silos);
    }

    private SiloId[] Holders() =>
        [
            .. _council
                .View.Shards[_shard]
                .Replicas.Where(static replica => replica.State == ReplicaState.InSync)
                .Select(static replica => replica.Silo),
        ];

    private SiloLife Life(SiloId silo) => new(silo, _council.Life(silo));
}
