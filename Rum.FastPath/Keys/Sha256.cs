using System.Buffers.Binary;
using System.Runtime.Intrinsics;

namespace Rum.FastPath.Keys;

/// <summary>
/// SHA-256 (FIPS 180-4), HMAC and HKDF (RFC 5869) with it. .NET's own would load OpenSSL into every program that uses
/// librum.so. For handshakes, not for data.
/// </summary>
internal unsafe struct Sha256
{
    /// <summary>Bytes of a sum.</summary>
    public const int Size = 32;

    private const int BlockBytes = 64;

    private fixed uint _state[8];
    private fixed byte _block[BlockBytes];
    private int _filled;
    private ulong _bytes;

    public static void Hash(ReadOnlySpan<byte> data, ReadOnlySpan<byte> more, Span<byte> to)
    {
        Sha256 sum = Begin();
        sum.Append(data);
        sum.Append(more);
        sum.End(to);
    }

    public static void Hmac(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data, ReadOnlySpan<byte> more, Span<byte> to)
    {
        Span<byte> pad = stackalloc byte[BlockBytes],
            inner = stackalloc byte[Size];
        pad.Clear();
        if (key.Length > BlockBytes)
            Hash(key, default, pad);
        else
            key.CopyTo(pad);
        Xor(pad, 0x36);
        Sha256 sum = Begin();
        sum.Append(pad);
        sum.Append(data);
        sum.Append(more);
        sum.End(inner);
        Xor(pad, 0x36 ^ 0x5c);
        Hash(pad, inner, to);
        pad.Clear();
        inner.Clear();
    }

    /// <summary>HKDF with an empty salt, as much as one sum.</summary>
    public static void Derive(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> what, Span<byte> to)
    {
        Span<byte> extracted = stackalloc byte[Size],
            nothing = stackalloc byte[Size];
        nothing.Clear();
        Hmac(nothing, secret, default, extracted);
        Hmac(extracted, what, [1], to);
        extracted.Clear();
    }

    private static void Xor(Span<byte> block, byte value)
    {
        for (; !block.IsEmpty; block = block[Vector128<byte>.Count..])
            (Vector128.Create<byte>(block) ^ Vector128.Create(value)).CopyTo(block);
    }

    private static Sha256 Begin()
    {
        Sha256 sum = default;
        ReadOnlySpan<uint> first =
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
        first.CopyTo(new Span<uint>(sum._state, 8));
        return sum;
    }

    private void Append(ReadOnlySpan<byte> data)
    {
        _bytes += (ulong)data.Length;
        fixed (uint* state = _state)
        fixed (byte* block = _block)
        {
            while (data.Length > 0)
            {
                int part = Math.Min(BlockBytes - _filled, data.Length);
                data[..part].CopyTo(new Span<byte>(block + _filled, part));
                data = data[part..];
                _filled += part;
                if (_filled < BlockBytes)
                    return;
                SealLibrary.rum_seal_compress(state, block);
                _filled = 0;
            }
        }
    }

    private void End(Span<byte> to)
    {
        ulong bits = _bytes * 8;
        Span<byte> end = stackalloc byte[BlockBytes + 8];
        end.Clear();
        end[0] = 0x80;
        int zeros = (_filled < BlockBytes - 8 ? BlockBytes - 8 : (2 * BlockBytes) - 8) - _filled;
        BinaryPrimitives.WriteUInt64BigEndian(end[zeros..], bits);
        Append(end[..(zeros + 8)]);
        for (int i = 0; i < 8; i++)
            BinaryPrimitives.WriteUInt32BigEndian(to[(4 * i)..], _state[i]);
        this = default;
    }
}
