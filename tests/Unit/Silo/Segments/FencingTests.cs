using Rum.Core;
using Rum.Core.Council;
using static Rum.Tests.Unit.Core.VersionBench;

namespace Rum.Tests.Unit.Core;

/// <summary>A program that may still run gets no view with which it could reach memory that it has lost.</summary>
public sealed class FencingTests
{
    private const long Size = 3 * CouncilBench.Extent;

    private readonly CouncilBench _council = new(ringShards: 16);
    private readonly SessionId _paused,
        _other;

    public FencingTests()
    {
        _council.Join("a", 1L << 40);
        _council.Say(new RaiseLevel(FeatureLevel.V05));
        _paused = ((SessionResult)_council.Must(new OpenSession(SessionNonce.Revocable(1), "", "paused", 0))).Session;
        _other = _council.Session();
    }

    [Fact]
    public void A_takeover_fences_one_segment_and_leaves_the_session_its_other_memory()
    {
        SegmentResult heap = _council.Allocate(_paused, Size),
            kept = _council.Allocate(_paused, Size, "kept"),
            taken = _council.Allocate(_paused, Size, "taken");
        ClusterView before = _council.View;
        var open = new Open(_other, KeyOf("taken"), OpenMode.Write);

        _council.Must(_council.Machine.Revocation(open, _paused)!);
        _council.Reload();

        Assert.True(((SegmentResult)_council.Must(open)).Token > taken.Token);
        AssertFenced(before, taken);
        Assert.Equal([heap.Segment, kept.Segment, taken.Segment], _council.Segments().Select(static it => it.Id));
        Assert.Equal(RumError.SegmentBusy, _council.Open(_other, "kept", OpenMode.Write).Error);
        Assert.NotEqual(RumError.None, _council.Say(new Resize(_paused, taken.Segment, 1)).Error);
    }

    [Fact]
    public void The_former_holder_gets_no_view_until_it_has_acknowledged_each_revocation()
    {
        SegmentId first = _council.Allocate(_paused, 1, "first").Segment,
            second = _council.Allocate(_paused, 1, "second").Segment;
        var get = new GetView(_council.View.Decree, _paused);
        _council.Must(new RevokeSegment(_paused, first));
        var told = Assert.IsType<RevokedAnswer>(_council.Machine.Query(get));
        Assert.Equal([first], told.Segments);

        _council.Must(new RevokeSegment(_paused, second));
        _council.Reload();
        told = Assert.IsType<RevokedAnswer>(_council.Machine.Query(get with { RevokedUpTo = told.Decree }));
        Assert.Equal([second], told.Segments);
        Assert.NotNull(Assert.IsType<ViewAnswer>(_council.Machine.Query(get with { RevokedUpTo = told.Decree })).View);
    }

    [Fact]
    public void A_session_that_cannot_handle_a_revocation_gets_none()
    {
        _council.Allocate(_other, 1, "x");
        Assert.Null(_council.Machine.Revocation(new Open(_paused, KeyOf("x"), OpenMode.Write), _other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_ended_session_is_fenced_from_what_it_wrote_and_read(bool byOperator)
    {
        SegmentResult heap = _council.Allocate(_paused, Size);
        _council.Publish(_other, "x", Size);
        var version = (SegmentResult)_council.Open(_paused, "x", OpenMode.Read);
        _council.Publish(_other, "x", Size);
        ClusterView before = _council.View;

        _council.Must(byOperator ? new CloseSession(_paused) { IsForced = true } : new Expire(_paused, 0));

        AssertFenced(before, heap);
        AssertFenced(before, version);
        Assert.Equal(RumError.SessionExpired, _council.Machine.Query(new GetView(0, _paused)).Error);
    }

    [Fact]
    public void A_program_that_closes_its_own_session_changes_no_view()
    {
        _council.Allocate(_paused, Size);
        ulong before = _council.View.Decree;
        _council.Must(new CloseSession(_paused));
        Assert.Equal(before, _council.View.Decree);
    }

    private void AssertFenced(ClusterView before, SegmentResult segment)
    {
        for (int extent = 0; extent < Layout.ExtentsFor(segment.Size); extent++)
        {
            int shard = SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, before.RingShards).Value;
            Assert.True(_council.View.Shards[shard].Epoch > before.Shards[shard].Epoch, $"extent {extent}");
        }
    }
}
