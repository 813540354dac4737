using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes the fields of <see cref="CaughtUpTogether"/>.</summary>
internal static class CatchUpCodec
{
    public static void Write(ref SpanWriter to, CaughtUpTogether report)
    {
        RecoveryCodec.Write(ref to, report.Silo);
        to.U32((uint)report.Shards.Count);
        foreach ((ShardId shard, uint epoch) in report.Shards)
        {
            to.U16(shard.Value);
            to.U32(epoch);
        }
    }

    public static CaughtUpTogether Read(ref SpanReader from)
    {
        SiloLife silo = RecoveryCodec.ReadLife(ref from);
        var shards = new (ShardId, uint)[from.Count(sizeof(ushort) + sizeof(uint))];
        for (int i = 0; i < shards.Length; i++)
            shards[i] = (new ShardId(from.U16()), from.U32());
        return new CaughtUpTogether(silo, shards);
    }
}
