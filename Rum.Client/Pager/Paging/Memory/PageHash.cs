using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// A keyed 64-bit hash of a page, to tell whether it changed. With a random key, any two different pages have the same
/// hash with a probability of at most 2^-63. Hashes reveal the key, so they must not leave the process.
/// </summary>
/// <remarks>
/// It is CLNH (Lemire and Kaser, "Faster 64-bit universal hashing using carry-less multiplications"): the sum of
/// (m[2i] + k[2i]) * (m[2i+1] + k[2i+1]) in GF(2^64). If two pages differ in a word, the difference of their hashes is
/// linear in the key of the other word of that pair, so exactly one of its 2^64 values makes them collide.
/// Without PCLMULQDQ the sum is over integers (NH, also 2^-64), and one CLNH product shortens its 128 bits.
/// </remarks>
internal sealed unsafe class PageHash
{
    private const int PageWords = Layout.PageSize / sizeof(ulong);

    internal const int KeyWords = PageWords + 2;

    // x^64 = x^4 + x^3 + x + 1
    private const ulong Modulus = 0b11011;

    private readonly ulong[] _key;
    private readonly bool _isCarryless;
    private readonly ulong _mask;

    /// <summary>
    /// For tests: derives the key from a seed. <paramref name="useAes"/> permits PCLMULQDQ, which comes with the AES
    /// instructions. <paramref name="mask"/> shortens the hash, to show what a short one does.
    /// </summary>
    public PageHash(ulong key, bool useAes = true, ulong mask = ulong.MaxValue)
        : this(Expand(key), useAes, mask) { }

    internal PageHash(ulong[] key, bool isCarryless = true, ulong mask = ulong.MaxValue)
    {
        Invariant.Check(key.Length == KeyWords);
        (_key, _isCarryless, _mask) = (key, isCarryless && Pclmulqdq.IsSupported, mask);
        byte* zeros = stackalloc byte[Layout.PageSize];
        new Span<byte>(zeros, Layout.PageSize).Clear();
        OfZeros = Of(zeros);
    }

    /// <summary>The hash of a page of zeros.</summary>
    internal ulong OfZeros { get; }

    /// <summary>The hash of <see cref="Layout.PageSize"/> bytes.</summary>
    public ulong Of(byte* page) => (_isCarryless ? Carryless((ulong*)page, null) : Portable((ulong*)page)) & _mask;

    /// <summary>Copies a page, and returns the hash of the copy.</summary>
    public ulong Copy(byte* to, byte* from)
    {
        if (_isCarryless)
            return Carryless((ulong*)from, (ulong*)to) & _mask;
        new ReadOnlySpan<byte>(from, Layout.PageSize).CopyTo(new Span<byte>(to, Layout.PageSize));
        return Of(to);
    }

    /// <summary>The bound needs every word of the key to be random.</summary>
    internal static PageHash CreateRandom()
    {
        ulong[] key = new ulong[KeyWords];
        KernelRandom.Fill(MemoryMarshal.AsBytes(key.AsSpan()));
        return new(key);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ulong Carryless(ulong* page, ulong* copy)
    {
        Vector128<ulong> sum = default;
        fixed (ulong* keys = _key)
        {
            for (ulong* key = keys, end = page + PageWords; page < end; page += 8, key += 8)
            {
                // Evicted pages are in no cache, and the processor's own prefetching stops at the end of each.
                Sse.Prefetch1(page + PageWords);
                Vector128<ulong> a = Vector128.Load(page),
                    b = Vector128.Load(page + 2),
                    c = Vector128.Load(page + 4),
                    d = Vector128.Load(page + 6);
                if (copy != null)
                {
                    Sse.Prefetch1(copy + PageWords);
                    a.Store(copy);
                    b.Store(copy + 2);
                    c.Store(copy + 4);
                    d.Store(copy + 6);
                    copy += 8;
                }

                sum ^= Product(a, key) ^ Product(b, key + 2) ^ Product(c, key + 4) ^ Product(d, key + 6);
            }
        }

        Vector128<ulong> modulus = Vector128.Create(Modulus),
            folded = Pclmulqdq.CarrylessMultiply(sum, modulus, 1);
        return (sum ^ folded ^ Pclmulqdq.CarrylessMultiply(folded, modulus, 1)).ToScalar();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ulong> Product(Vector128<ulong> pair, ulong* key)
    {
        pair ^= Vector128.Load(key);
        return Pclmulqdq.CarrylessMultiply(pair, pair, 1);
    }

    private ulong Portable(ulong* page)
    {
        UInt128 sum = 0;
        for (int i = 0; i < PageWords; i += 2)
            sum += Math.BigMul(page[i] + _key[i], page[i + 1] + _key[i + 1]);
        ulong product = 0;
        for (ulong x = (ulong)sum ^ _key[^2], y = (ulong)(sum >> 64) ^ _key[^1]; y != 0; y >>= 1)
            (product, x) = (product ^ (y & 1) * x, x << 1 ^ (x >> 63) * Modulus);
        return product;
    }

    private static ulong[] Expand(ulong seed)
    {
        ulong[] key = new ulong[KeyWords];
        foreach (ref ulong word in key.AsSpan())
        {
            word = seed += 0x9E3779B97F4A7C15;
            for (int round = 0; round < 3; round++)
                word = (word ^ word >> 32) * 0xD6E8FEB86659FD93;
        }

        return key;
    }
}
