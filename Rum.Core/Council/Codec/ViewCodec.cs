using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>
/// Views as bytes. A view travels in fragmented control frames, so a shard takes 3 to 6 bytes: incarnations of silos
/// stand in a table, shards name them by index.
/// </summary>
internal static partial class ViewCodec
{
    private const byte Version = 2;

    /// <summary>The most replicas of a shard.</summary>
    public const int ReplicasMax = 7;

    // state (2 bits), replica count (3 bits)
    private const int CountShift = 2;
    private const int StateMask = (1 << CountShift) - 1;

    public static Shape<ClusterView> ViewShape =>
        (ref f, it) =>
        {
            if (!f.IsReading)
                Write(ref f.To, it!);
            return it ?? Read(ref f.From)!;
        };

    public static Shape<ViewChange> ChangeShape =>
        (ref f, it) =>
        {
            if (!f.IsReading)
                WriteChange(ref f.To, it!);
            return it ?? ReadChange(ref f.From)!;
        };

    public static Shape<Member> MemberShape =>
        (ref f, it) =>
            new(
                Id: f.Of(it?.Id),
                Incarnation: f.Of(it?.Incarnation),
                Name: f.Of(it?.Name),
                Endpoint: f.Of(it?.Endpoint),
                Http: f.Of(it?.Http),
                SharedMemory: f.Of(it?.SharedMemory),
                HostId: f.Of(it?.HostId),
                Mac: f.Of(it?.Mac),
                Label: f.Of(it?.Label),
                Capacity: f.Check(f.Of(it?.Capacity), static bytes => bytes >= 0),
                Council: f.Of(it?.Council)
            )
            {
                State = f.UpTo(it?.State, MemberState.Silent),
            };

    /// <summary>Writes a view.</summary>
    public static void Write(ref SpanWriter to, ClusterView view)
    {
        to.U8(Version);
        to.Guid(view.ClusterId);
        to.U32(view.Generation);
        to.U32(view.Restores);
        to.U64(view.Decree);
        to.U32((uint)view.RingShards);
        to.PutList(view.Members, MemberShape);
        Dictionary<(SiloId, Incarnation), int> incarnations = WriteIncarnations(ref to, view.Shards);
        to.U32((uint)view.Shards.Count);
        foreach (ShardView shard in view.Shards)
            WriteShard(ref to, shard, incarnations);
    }

    private static Dictionary<(SiloId, Incarnation), int> WriteIncarnations(
        ref SpanWriter to,
        IEnumerable<ShardView> shards
    )
    {
        var incarnations = new Dictionary<(SiloId, Incarnation), int>();
        foreach (ShardView shard in shards)
        {
            foreach (Replica replica in shard.Replicas)
                incarnations.TryAdd((replica.Silo, replica.Incarnation), incarnations.Count);
        }
        to.U32((uint)incarnations.Count);
        // In the order of their indexes, which is that of their insertion; nothing was ever removed.
        foreach ((SiloId silo, Incarnation incarnation) in incarnations.Keys)
        {
            to.U16(silo.Value);
            to.U64(incarnation.Value);
        }
        return incarnations;
    }

    private static void WriteShard(
        ref SpanWriter to,
        ShardView shard,
        Dictionary<(SiloId, Incarnation), int> incarnations
    )
    {
        Invariant.Check(shard.Replicas.Count <= ReplicasMax);
        to.U8((byte)((int)shard.State | (shard.Replicas.Count << CountShift)));
        to.Var(shard.Epoch);
        foreach (Replica replica in shard.Replicas)
            to.Var(((ulong)incarnations[(replica.Silo, replica.Incarnation)] << 1) | (byte)replica.State);
    }

    /// <summary>Reads a view; null when the bytes are none.</summary>
    public static ClusterView? Read(ref SpanReader from)
    {
        if (from.U8() != Version)
            from.Fail();
        Guid id = from.Guid();
        uint generation = from.U32(),
            restores = from.U32();
        ulong decree = from.U64();
        uint ringShards = from.U32();
        if (ringShards is < 2 or > ushort.MaxValue + 1)
            from.Fail();

        IReadOnlyList<Member> members = from.GetList(MemberShape);
        (SiloId, Incarnation)[] incarnations = ReadIncarnations(ref from);

        var shards = new ShardView[from.Count(2)];
        if (from.Failed || shards.Length < ringShards || shards.Length > ushort.MaxValue + 1)
            from.Fail();
        // Most shards have one in-sync replica: those share their list.
        var single = new Replica[incarnations.Length][];
        for (int i = 0; i < shards.Length && !from.Failed; i++)
            shards[i] = ReadShard(ref from, incarnations, single);
        return from.Failed
            ? null
            : new ClusterView(id, generation, decree, members, shards, (int)ringShards) { Restores = restores };
    }

    private static (SiloId, Incarnation)[] ReadIncarnations(ref SpanReader from)
    {
        var incarnations = new (SiloId, Incarnation)[from.Count(10)];
        for (int i = 0; i < incarnations.Length; i++)
            incarnations[i] = (new SiloId(from.U16()), new Incarnation(from.U64()));
        return incarnations;
    }

    private static ShardView ReadShard(
        ref SpanReader from,
        (SiloId Silo, Incarnation Incarnation)[] incarnations,
        Replica[][] single
    )
    {
        int head = from.U8();
        int count = head >> CountShift;
        int state = head & StateMask;
        ulong epoch = from.Var();
        if (count > ReplicasMax || state > (int)ShardState.Lost || epoch > uint.MaxValue)
            from.Fail();
        if (state == (int)ShardState.Unassigned && count > 0 || state == (int)ShardState.Served && count == 0)
            from.Fail();
        if (from.Failed)
            count = 0;
        Replica[] replicas = count == 0 ? [] : new Replica[count];
        for (int i = 0; i < count; i++)
        {
            ulong packed = from.Var();
            if (from.Failed || packed >> 1 >= (ulong)incarnations.Length)
            {
                from.Fail();
                break;
            }
            int index = (int)(packed >> 1);
            replicas[i] = new Replica(
                incarnations[index].Silo,
                incarnations[index].Incarnation,
                (ReplicaState)(packed & 1)
            );
            if (count == 1 && replicas[0].State == ReplicaState.InSync)
                replicas = single[index] ??= replicas;
        }
        return new ShardView((uint)epoch, (ShardState)state, replicas);
    }
}
