using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Rum.S3.Bodies;

/// <summary>
/// The MD5 sum that an object is known by and the SHA-256 sum that its request is signed with, in the time that MD5
/// takes alone (Native/sums.c).
/// </summary>
internal sealed class BodySums
{
    private const string Library = "librum_sums";
    private const int Block = 64,
        LengthAt = Block - sizeof(long);

    private readonly uint[] _md5 = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
    private readonly uint[] _sha256 =
    [
        0x6a09e667,
        0xbb67ae85,
        0x3c6ef372,
        0xa54ff53a,
        0x510e527f,
        0x9b05688c,
        0x1f83d9ab,
        0x5be0cd19,
    ];
    private readonly byte[] _rest = new byte[Block];
    private long _bytes;

    /// <summary>Whether this processor has the instructions for it.</summary>
    public static bool Works { get; } = LooksWhetherItWorks();

    /// <summary>Takes bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        int there = (int)(_bytes % Block);
        _bytes += bytes.Length;
        if (there > 0)
        {
            int more = Math.Min(Block - there, bytes.Length);
            bytes[..more].CopyTo(_rest.AsSpan(there));
            if (there + more < Block)
                return;
            Add(_rest);
            bytes = bytes[more..];
        }
        int whole = bytes.Length & -Block;
        Add(bytes[..whole]);
        bytes[whole..].CopyTo(_rest);
    }

    /// <summary>Both sums; nothing can be added to them.</summary>
    public (byte[] Md5, byte[] Sha256) End()
    {
        // A bit, zeros, and in a block's last 8 bytes how many bits there were: MD5 has the lowest of them first,
        // SHA-256 the highest.
        int there = (int)(_bytes % Block);
        Span<byte> end = stackalloc byte[there < LengthAt ? Block : 2 * Block];
        end.Clear();
        _rest.AsSpan(0, there).CopyTo(end);
        end[there] = 0x80;
        uint[] before = [.. _sha256];
        BinaryPrimitives.WriteInt64LittleEndian(end[^sizeof(long)..], _bytes * 8);
        Add(end);
        byte[] md5 = MemoryMarshal.AsBytes(_md5.AsSpan()).ToArray();
        before.CopyTo(_sha256);
        BinaryPrimitives.WriteInt64BigEndian(end[^sizeof(long)..], _bytes * 8);
        Add(end);
        BinaryPrimitives.ReverseEndianness(_sha256, _sha256);
        return (md5, MemoryMarshal.AsBytes(_sha256.AsSpan()).ToArray());
    }

    private static bool LooksWhetherItWorks()
    {
        try
        {
            return rum_sums_works() != 0;
        }
        catch (DllNotFoundException)
        {
            return false;
        }
    }

    [DllImport(Library)]
    private static extern int rum_sums_works();

    [DllImport(Library)]
    private static extern void rum_sums_add(ref uint md5, ref uint sha256, ref readonly byte blocks, nuint count);

    private void Add(ReadOnlySpan<byte> blocks) =>
        rum_sums_add(
            ref _md5[0],
            ref _sha256[0],
            in MemoryMarshal.GetReference(blocks),
            (nuint)(blocks.Length / Block)
        );
}
