using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Rum.Core;

namespace Rum.FastPath.Memory;

/// <summary>
/// Copies whole pages that come from another processor's cache. The runtime's own copy of such a length calls into C,
/// and what that does is slower where the two processors share no cache.
/// </summary>
internal static unsafe class PageCopy
{
    private const int Step = 128;

    /// <summary>Copies a page; the two don't overlap.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Copy(byte* from, byte* to)
    {
        for (byte* end = from + Layout.PageSize; from != end; from += Step, to += Step)
        {
            Vector256<byte> a = Vector256.Load(from),
                b = Vector256.Load(from + 32),
                c = Vector256.Load(from + 64),
                d = Vector256.Load(from + 96);
            a.Store(to);
            b.Store(to + 32);
            c.Store(to + 64);
            d.Store(to + 96);
        }
    }

    /// <summary>
    /// The same past the caches, for pages that come in such numbers that they would only push out others: a processor
    /// needn't fetch what it overwrites. Others see them after <see cref="EndStreams"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Stream(byte* from, byte* to)
    {
        for (byte* end = from + Layout.PageSize; from != end; from += Step, to += Step)
        {
            Vector256<byte> a = Vector256.Load(from),
                b = Vector256.Load(from + 32),
                c = Vector256.Load(from + 64),
                d = Vector256.Load(from + 96);
            a.StoreAlignedNonTemporal(to);
            b.StoreAlignedNonTemporal(to + 32);
            c.StoreAlignedNonTemporal(to + 64);
            d.StoreAlignedNonTemporal(to + 96);
        }
    }

    /// <summary>Orders what <see cref="Stream"/> stored before the stores that follow.</summary>
    public static void EndStreams()
    {
        if (Sse.IsSupported)
            Sse.StoreFence();
        else
            Interlocked.MemoryBarrier();
    }
}
