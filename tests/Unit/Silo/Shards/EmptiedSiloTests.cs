using Rum.Core;
using Rum.Core.Council;

namespace Rum.Tests.Unit.Core;

/// <summary>A silo that offers nothing now does not count as the home of a copy.</summary>
public sealed class EmptiedSiloTests
{
    private const long Capacity = 64 * CouncilBench.Extent;

    private readonly CouncilBench _council = new(ringShards: 16);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Allocations_continue_with_one_copy_when_another_silo_fails(bool byItself)
    {
        _council.Say(new RaiseLevel(FeatureLevel.V05));
        SiloId a = _council.Join("a", Capacity),
            b = _council.Join("b", Capacity),
            c = _council.Join("c", Capacity);
        SessionId session = _council.Session();
        _council.Must(byItself ? new OfferMemory(new(c, _council.Life(c)), 0, false) : new LimitSilo(c, 0));
        _council.Must(new Suspect(b, _council.Life(b)));
        _council.Reload();

        var made = (SegmentResult)_council.Must(new Allocate(session, 0, 16 * CouncilBench.Extent, 2, 0, default));
        Assert.Equal([a], HoldersOf(made));

        _council.Must(new Resume(b, _council.Life(b)));
        _council.Reload();
        Assert.Equal([a, b], HoldersOf(made));
    }

    private IEnumerable<SiloId> HoldersOf(SegmentResult segment) =>
        Enumerable
            .Range(0, 16)
            .Select(extent => SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, 16))
            .SelectMany(shard => _council.View.Shards[shard.Value].Replicas)
            .Select(static it => it.Silo)
            .Distinct()
            .OrderBy(static it => it.Value);
}
