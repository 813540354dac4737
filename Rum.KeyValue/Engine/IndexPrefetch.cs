using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Fetches keys' places in a database's index from memory while the commands before them are still being read: each key
/// has a cache line of its own there, and the engine would wait for one after the other. Where the engine's index can't
/// be found nothing is fetched, which costs time only.
/// </summary>
internal sealed unsafe class IndexPrefetch
{
    private const int BucketBits = 6;

    private readonly byte* _buckets;
    private readonly long _mask;

    /// <summary>For a database whose index keeps its size, after it was recovered.</summary>
    public IndexPrefetch(GarnetDatabase database)
    {
        object? tables = typeof(TsavoriteBase).GetField("state", Internals.Members)?.GetValue(database.Store);
        if (!Sse.IsSupported || tables is not Array { Length: > 0 } all || all.GetValue(0) is not { } table)
            return;
        if (table.GetType().GetField("tableAligned", Internals.Members)?.GetValue(table) is not Pointer buckets)
            return;
        _mask = (long)(table.GetType().GetField("size_mask", Internals.Members)?.GetValue(table) ?? 0L);
        _buckets = (byte*)Pointer.Unbox(buckets);
    }

    /// <summary>Whether the index was found.</summary>
    public bool IsOn => _buckets is not null;

    /// <summary>Fetches one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Fetch(ReadOnlySpan<byte> key)
    {
        if (IsOn)
            Sse.Prefetch0(_buckets + ((SpanByteComparer.StaticGetHashCode64(key) & _mask) << BucketBits));
    }
}
