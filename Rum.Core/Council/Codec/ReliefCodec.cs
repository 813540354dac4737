using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes the fields of <see cref="RelieveSilo"/>.</summary>
internal static class ReliefCodec
{
    // Sums of such sizes cannot overflow.
    private const long BytesMax = 1L << 52;

    public static void Write(ref SpanWriter to, RelieveSilo relieve)
    {
        RecoveryCodec.Write(ref to, relieve.Silo);
        to.Bool(relieve.IsBlocked);
        WriteSizes(ref to, [.. relieve.Shards.Select(static it => (it.Shard.Value, it.Bytes))]);
        WriteSizes(ref to, [.. relieve.Sparse.Select(static it => (it.Silo.Value, it.Bytes))]);
    }

    public static RelieveSilo Read(ref SpanReader from) =>
        new(
            RecoveryCodec.ReadLife(ref from),
            from.Bool(),
            Array.ConvertAll(ReadSizes(ref from), static it => (new ShardId(it.Number), it.Bytes)),
            Array.ConvertAll(ReadSizes(ref from), static it => (new SiloId(it.Number), it.Bytes))
        );

    private static void WriteSizes(ref SpanWriter to, (ushort, long)[] sizes)
    {
        to.U32((uint)sizes.Length);
        foreach ((ushort number, long bytes) in sizes)
        {
            to.U16(number);
            to.I64(bytes);
        }
    }

    private static (ushort Number, long Bytes)[] ReadSizes(ref SpanReader from)
    {
        var sizes = new (ushort Number, long Bytes)[from.Count(sizeof(ushort) + sizeof(long))];
        for (int i = 0; i < sizes.Length; i++)
        {
            sizes[i] = (from.U16(), from.I64());
            if (sizes[i].Bytes is < 0 or > BytesMax)
                from.Fail();
        }
        return sizes;
    }
}
