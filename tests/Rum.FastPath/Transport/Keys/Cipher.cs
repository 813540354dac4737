using System.Runtime.Intrinsics.X86;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>The library's AES-256-GCM or AEGIS-256.</summary>
internal sealed unsafe class Cipher : IDisposable
{
    private readonly byte* _key = KeyMemory.Rent();

    public Cipher(byte[] secret)
    {
        fixed (byte* start = secret)
            SealLibrary.rum_seal_prepare(_key, start);
    }

    /// <summary>All kinds of AEGIS with at most so many lanes.</summary>
    public static KeyFeatures UpTo(int lanes) =>
        (lanes >= 1 ? KeyFeatures.Aegis : 0)
        | (lanes >= 2 ? KeyFeatures.AegisX2 : 0)
        | (lanes >= 4 ? KeyFeatures.AegisX4 : 0);

    public static void RequireAegis(int lanes)
    {
        // The CPU is asked, not the library, so that a wrong answer of the library fails the test.
        const int VaesBit = 1 << 9,
            Avx512Bit = 1 << 16;
        bool hasWideAes = Avx2.IsSupported && Pclmulqdq.V256.IsSupported && (X86Base.CpuId(7, 0).Ecx & VaesBit) != 0;
        Assert.SkipUnless(lanes == 1 || hasWideAes, "This CPU has no VAES.");
        Assert.SkipUnless(lanes < 4 || (X86Base.CpuId(7, 0).Ebx & Avx512Bit) != 0, "This CPU has no AVX-512.");
        Assert.InRange(SealLibrary.rum_seal_vector_bits(), 128u * (uint)lanes, 512u);
    }

    public static Cipher Aegis(byte[] secret, int lanes = 1)
    {
        RequireAegis(lanes);
        var cipher = new Cipher(secret);
        SealLibrary.rum_seal_use_aegis(cipher._key, (uint)lanes);
        return cipher;
    }

    public (byte[] Sealed, byte[] Tag) Seal(byte[] nonce, byte[] beside, byte[] text)
    {
        byte[] to = new byte[text.Length],
            tag = new byte[16];
        fixed (
            byte* number = nonce,
                extra = beside,
                from = text,
                start = to,
                sum = tag
        )
            SealLibrary.rum_seal(_key, number, extra, (nuint)beside.Length, from, start, (nuint)to.Length, sum);
        return (to, tag);
    }

    /// <summary>Opens in place, in a copy. Null: the tag is wrong.</summary>
    public byte[]? Open(byte[] nonce, byte[] beside, byte[] sealed_, byte[] tag)
    {
        byte[] text = [.. sealed_];
        (nuint besideBytes, nuint bytes) = ((nuint)beside.Length, (nuint)text.Length);
        fixed (
            byte* number = nonce,
                extra = beside,
                start = text,
                sum = tag
        )
            if (SealLibrary.rum_seal_open(_key, number, extra, besideBytes, start, start, bytes, sum) != 0)
                return text;
        Assert.False(text.AsSpan().ContainsAnyExcept((byte)0), "Text that is not verified was released.");
        return null;
    }

    public void Dispose() => KeyMemory.Return(_key);
}
