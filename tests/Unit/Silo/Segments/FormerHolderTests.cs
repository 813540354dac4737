using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.FastPath.Server.Pool;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// A program's shard moves between real page pools that lag behind the council, and its session expires meanwhile.
/// After each step it reads its page by every view that it was ever given.
/// </summary>
public sealed class FormerHolderTests
{
    private const string Zeros = "zeros";

    [Fact]
    public void An_expired_program_never_reads_zeros_by_any_view() =>
        Assert.Equal(["data", "stale epoch", "stale epoch, never notified"], Outcomes());

    [Fact]
    public void Below_level_4_it_relies_on_silos_that_remember_the_free() =>
        Assert.Equal(["data", "gone", "stale epoch", "stale epoch, never notified"], Outcomes(level: FeatureLevel.V04));

    [Fact]
    public void A_silo_that_drops_a_shard_before_it_has_the_view_is_caught() =>
        Assert.Contains(Zeros, Outcomes(dropsFirst: true));

    [Fact]
    public void A_council_that_gives_views_to_expired_programs_is_caught() =>
        Assert.Contains(Zeros, Outcomes(givesViews: true));

    private static string[] Outcomes(
        bool dropsFirst = false,
        bool givesViews = false,
        int level = FeatureLevel.Supported
    )
    {
        var outcomes = new SortedSet<string>(StringComparer.Ordinal);
        for (int seed = 1; seed <= 40 && !outcomes.Contains(Zeros); seed++)
        {
            using var run = new Run(seed, dropsFirst, givesViews);
            outcomes.UnionWith(run.Reads(level));
        }
        return [.. outcomes];
    }

    private sealed class Run(int seed, bool dropsFirst, bool givesViews) : IDisposable
    {
        private const int Silos = 6,
            Steps = 120;
        private readonly Random _random = new(seed);
        private readonly CouncilBench _council = new(8);
        private readonly Dictionary<SiloId, PagePool> _pools = [];
        private readonly Dictionary<SiloId, ServerView> _served = [];
        private readonly HashSet<(SiloId Silo, uint Epoch)> _routes = [];
        private SegmentResult _segment = null!;

        private ShardView Shard => _council.View.Shards[_segment.FirstShard.Value];

        public IEnumerable<string> Reads(int level)
        {
            _council.Say(new RaiseLevel(level));
            var options = new PagePoolOptions
            {
                CapacityBytes = 1 << 20,
                SegmentsMax = 16,
                ExtentsMax = 16,
            };
            for (int i = 0; i < Silos; i++)
                _pools[_council.Join($"silo{i}", 1L << 30)] = new PagePool(options);
            SessionId session = _council.Session();
            _segment = (SegmentResult)
                _council.Say(new Allocate(session, 0, 1, (byte)(1 + (seed % 2)), default, default));
            foreach (Replica replica in Shard.Replicas)
                Store(replica.Silo);
            for (int step = 0; step < Steps; step++)
            {
                if (_council.Machine.Query(new GetView(0, givesViews ? default : session)) is ViewAnswer)
                    _routes.UnionWith(
                        from it in Shard.Replicas
                        where it.State == ReplicaState.InSync
                        select (it.Silo, Shard.Epoch)
                    );
                if (step == Steps / 2)
                    _council.Say(new Expire(session, 1));
                Step(_council.View.Members[_random.Next(Silos)]);
                _council.Machine.Verify();
                foreach ((SiloId silo, uint epoch) in _routes)
                    yield return Read(silo, epoch, step == Steps - 1);
            }
        }

        public void Dispose()
        {
            foreach (PagePool pool in _pools.Values)
                pool.Dispose();
        }

        private void Step(Member silo)
        {
            switch (_random.Next(6))
            {
                case 0:
                    _council.Say(new Suspect(silo.Id, silo.Incarnation));
                    break;
                case 1 or 2:
                    _council.Say(new Resume(silo.Id, silo.Incarnation));
                    break;
                case 3 when Shard.Replicas is [.., { State: ReplicaState.Learning } learner]:
                    Store(learner.Silo);
                    _council.Say(
                        new CaughtUpTogether(
                            new(learner.Silo, learner.Incarnation),
                            [(_segment.FirstShard, Shard.Epoch)]
                        )
                    );
                    break;
                default:
                    Poll(silo);
                    break;
            }
        }

        private void Poll(Member silo)
        {
            IReadOnlyList<Drop> drops = _council.Drops(silo.Id);
            if (!dropsFirst || drops.Count == 0)
                Serve(silo.Id);
            foreach (Drop drop in drops)
            {
                if (drop.IsShard)
                    _pools[silo.Id].DropShard(drop.Shard);
                else
                    _pools[silo.Id].DropSegment(drop.Segment);
                _council.Say(new Dropped(silo.Id, silo.Incarnation, drop.Sequence));
            }
        }

        private void Serve(SiloId silo) =>
            _served[silo] = new ServerView(_council.View, _council.Life(silo), static _ => null);

        private void Store(SiloId silo)
        {
            Serve(silo);
            PagePool pool = _pools[silo];
            var version = new PageVersion(1, 1);
            pool.Fence(_segment.Segment, 1, sparse: false, out _);
            Assert.Equal(
                PageStatus.Ok,
                pool.AdmitCopy(
                    _segment.Segment.Value,
                    0,
                    version,
                    _segment.FirstShard.Value,
                    true,
                    out AdmittedWrite write
                )
            );
            pool.Store.Commit(write, version, pool.Store.TakeSlot());
        }

        private unsafe string Read(SiloId silo, uint epoch, bool isLast)
        {
            PageStatus status = _pools[silo].Read(_segment.Segment, 0, out byte* image, out _);
            string stored =
                status == PageStatus.Gone ? "gone"
                : image == null ? Zeros
                : "data";
            return _served.GetValueOrDefault(silo)?.ReadableEpochs[_segment.FirstShard.Value] == epoch ? stored
                : isLast && stored == Zeros ? "stale epoch, never notified"
                : "stale epoch";
        }
    }
}
