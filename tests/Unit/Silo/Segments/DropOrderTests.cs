using Rum.Core;
using Rum.Core.Council;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// A drop that waits at a silo never meets pages younger than itself, and what it drops is handed on to nobody.
/// </summary>
public sealed class DropOrderTests
{
    private const long Extent = CouncilBench.Extent;
    private readonly CouncilBench _council = new();

    [Fact]
    public void Growth_over_an_extent_that_was_given_back_waits_for_its_drop()
    {
        _council.Join("a", 8 * Extent);
        SessionId session = _council.Session();
        SegmentResult segment = _council.Allocate(session, Extent + (Extent / 2));
        Assert.Equal(RumError.None, _council.Say(new ChargeExtents(session, segment.Segment, 1, 1, false)).Error);
        Assert.Equal(RumError.Pending, _council.Say(new Resize(session, segment.Segment, 3 * Extent)).Error);
        _council.DropAll();
        Assert.Equal(RumError.None, _council.Say(new Resize(session, segment.Segment, 3 * Extent)).Error);
        Assert.Equal(3 * Extent, _council.Charged);
        _council.Machine.Verify();
    }

    [Fact]
    public void Nobody_begins_to_learn_pages_that_are_being_dropped()
    {
        const int Extents = 16;
        _council.Join("a", 2 * Extents * Extent);
        SessionId session = _council.Session();
        SegmentResult segment = _council.Allocate(session, Extents * Extent);
        _council.Say(new Resize(session, segment.Segment, (Extents * Extent) - (Extent / 2)));
        // Nearly every shard belongs on it.
        _council.Join("b", 64 * Extents * Extent);
        int last = (segment.FirstShard.Value + Extents - 1) % _council.View.RingShards;
        Assert.True(Learners() > Extents / 2);
        Assert.Single(_council.View.Shards[last].Replicas);
        _council.DropAll();
        Assert.Equal(2, _council.View.Shards[last].Replicas.Count);
        _council.Machine.Verify();

        int Learners() =>
            _council.View.Shards.Count(static shard =>
                shard.Replicas.Any(static replica => replica.State == ReplicaState.Learning)
            );
    }
}
