using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

// What has changed since an earlier view: members and shards as in a whole one, each shard behind the distance of its
// number from the one before.
internal static partial class ViewCodec
{
    /// <summary>Writes a change.</summary>
    public static void WriteChange(ref SpanWriter to, ViewChange change)
    {
        to.U8(Version);
        to.U32(change.Generation);
        to.U64(change.Since);
        to.U64(change.Decree);
        to.PutList(change.Members, MemberShape);
        Dictionary<(SiloId, Incarnation), int> incarnations = WriteIncarnations(
            ref to,
            change.Shards.Select(static shard => shard.Shard)
        );
        to.U32((uint)change.ShardCount);
        to.U32((uint)change.Shards.Count);
        int next = 0;
        foreach ((ushort number, ShardView shard) in change.Shards)
        {
            to.Var((ulong)(number - next));
            WriteShard(ref to, shard, incarnations);
            next = number + 1;
        }
    }

    /// <summary>Reads a change; null when the bytes are none.</summary>
    public static ViewChange? ReadChange(ref SpanReader from)
    {
        if (from.U8() != Version)
            from.Fail();
        uint generation = from.U32();
        ulong since = from.U64(),
            decree = from.U64();
        IReadOnlyList<Member> members = from.GetList(MemberShape);
        for (int i = 1; i < members.Count; i++)
            if (members[i].Id.Value <= members[i - 1].Id.Value)
                from.Fail();
        (SiloId, Incarnation)[] incarnations = ReadIncarnations(ref from);
        uint count = from.U32();
        var shards = new (ushort Number, ShardView Shard)[from.Count(3)];
        if (count > ushort.MaxValue + 1 || decree <= since)
            from.Fail();
        var single = new Replica[incarnations.Length][];
        ulong next = 0;
        for (int i = 0; i < shards.Length && !from.Failed; i++)
        {
            ulong distance = from.Var();
            if (distance >= count || next + distance >= count)
                from.Fail();
            shards[i] = ((ushort)(next + distance), ReadShard(ref from, incarnations, single));
            next += distance + 1;
        }
        return from.Failed ? null : new ViewChange(generation, since, decree, members, (int)count, shards);
    }
}
