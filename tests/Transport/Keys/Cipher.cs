using System.Runtime.Intrinsics.X86;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>AES-256-GCM by one of the library's code paths, or the widest below it that this processor has.</summary>
internal sealed unsafe class Cipher : IDisposable
{
    /// <summary>The code without AVX, and each width of vectors, also with the keystream computed ahead.</summary>
    public static readonly (uint Bits, bool Ahead)[] Paths =
    [
        (0, false),
        (128, false),
        (128, true),
        (256, false),
        (256, true),
        (512, false),
        (512, true),
    ];

    // Where a prepared key says how wide the processor's vectors are (Native/gcm.h).
    private const int VectorBitsAt = 496;
    private readonly byte* _key = KeyMemory.Rent();
    private readonly bool _ahead;

    public Cipher(byte[] secret, (uint Bits, bool Ahead) path)
    {
        fixed (byte* start = secret)
            SealLibrary.rum_seal_prepare(_key, start);
        var bits = (ulong*)(_key + VectorBitsAt);
        Assert.True(*bits is 0 or 128 or 256 or 512);
        (*bits, _ahead) = (Math.Min(*bits, path.Bits), path.Ahead);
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
        var cipher = new Cipher(secret, (128, true));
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
                sum = tag,
                ahead = Keystream(nonce, text.Length)
        )
            SealLibrary.rum_seal(_key, number, extra, (nuint)beside.Length, from, start, (nuint)to.Length, sum, ahead);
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
                sum = tag,
                ahead = Keystream(nonce, text.Length)
        )
            if (SealLibrary.rum_seal_open(_key, number, extra, besideBytes, start, start, bytes, sum, ahead) != 0)
                return text;
        Assert.False(text.AsSpan().ContainsAnyExcept((byte)0), "Text that is not verified was released.");
        return null;
    }

    public void Dispose() => KeyMemory.Return(_key);

    private byte[]? Keystream(byte[] nonce, int bytes)
    {
        if (!_ahead)
            return null;
        byte[] stream = new byte[bytes];
        fixed (
            byte* number = nonce,
                to = stream
        )
            return SealLibrary.rum_seal_keystream(_key, number, to, (nuint)bytes) != 0 ? stream : null;
    }
}
