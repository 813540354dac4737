using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>A new cluster with the default number of copies, whose silos copy and drop when they are told to.</summary>
internal sealed class CopyBench
{
    public const long Extent = CouncilBench.Extent;

    public CopyBench(params long[] extents)
    {
        Council.Machine.InitializeRisingCopies();
        Council.Say(new RaiseLevel(FeatureLevel.Supported));
        Session = Council.Session();
        foreach (long count in extents)
            Join(count);
    }

    public CouncilBench Council { get; } = new();

    public SessionId Session { get; }

    public List<SiloId> Silos { get; } = [];

    public ClusterStatus Status => Council.Status;

    public void Join(long extents) => Silos.Add(Council.Join($"silo{Silos.Count}", extents * Extent));

    public SiloLife LifeOf(int silo) => new(Silos[silo], Council.Life(Silos[silo]));

    public SegmentResult Allocate(long extents, byte copies = 0, SessionId? session = null) =>
        Assert.IsType<SegmentResult>(
            Council.Say(new Allocate(session ?? Session, 0, extents * Extent, copies, default, default))
        );

    public Result SetCopies(byte copies, params SegmentResult[] segments) =>
        Council.Say(new SetCopies(default, copies, [.. segments.Select(static it => it.Segment)]));

    /// <summary>Lets the silos work until nothing is left to copy or to drop.</summary>
    public void Settle()
    {
        for (int round = 0; Status.Learning > 0 || Status.Members.Any(static it => it.ToDrop > 0); round++)
        {
            Assert.True(round < 100, "the shards never come to rest");
            Step();
        }
        CheckState();
    }

    public void Step()
    {
        foreach ((int index, ShardView shard) in Council.View.Shards.Index().ToArray())
        {
            if (shard is { State: ShardState.Served, Replicas: [.., { State: ReplicaState.Learning } learner] })
                Council.Say(new CaughtUp(learner.Silo, learner.Incarnation, new ShardId((ushort)index), shard.Epoch));
        }
        Council.DropAll();
    }

    /// <summary>The state is sound, and the cluster goes on from its checkpoint.</summary>
    public void CheckState()
    {
        Council.Machine.Verify();
        byte[] state = CouncilSnapshot.Encode(Council.Machine);
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? read));
        read.Verify();
        Assert.Equal(state, CouncilSnapshot.Encode(read));
        Council.Machine = read;
    }

    public IEnumerable<ShardView> ShardsOf(SegmentResult segment) =>
        from extent in Enumerable.Range(0, (int)Layout.ExtentsFor(segment.Size))
        let id = SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, Council.View.RingShards)
        select Council.View.Shards[id.Value];

    /// <summary>The numbers of in-sync replicas that occur among its extents.</summary>
    public int[] CopiesOf(SegmentResult segment) =>
        [
            .. ShardsOf(segment)
                .Select(static it =>
                    it.State == ShardState.Served
                        ? it.Replicas.Count(static one => one.State == ReplicaState.InSync)
                        : 0
                )
                .Distinct()
                .Order(),
        ];
}
