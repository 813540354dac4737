using System.Buffers.Binary;

namespace Rum.FastPath.Frames;

/// <summary>
/// A mark in the numbers by which others name a receiver's keys: it tells frames of who has a key from those of
/// strangers before anybody looks at them. Strangers guess one number in a thousand. It keeps floods away, no more: who
/// listens to the network can copy a number.
/// </summary>
internal readonly struct FrameMark
{
    private const int Bits = 10;

    /// <summary>Digits that are shifted out to see the mark.</summary>
    public const int Shift = 32 - Bits;

    private readonly uint _inverse;

    /// <summary>The mark that follows from a secret of 6 bytes or more.</summary>
    public FrameMark(ReadOnlySpan<byte> secret)
    {
        Factor = BinaryPrimitives.ReadUInt32LittleEndian(secret) | 1;
        // Never 0: numbers that say nothing would have it.
        Value = 1 + (BinaryPrimitives.ReadUInt16LittleEndian(secret[4..]) % ((1u << Bits) - 1));
        // Newton's way to the inverse of an odd number modulo 2^32: each step doubles the right digits, of which there
        // are three.
        _inverse = Factor;
        for (int right = 3; right < 32; right *= 2)
            _inverse *= 2 - (Factor * _inverse);
    }

    /// <summary>A number as it stands on the wire, read in network order, times this has the mark on top.</summary>
    public uint Factor { get; }

    /// <summary>The mark.</summary>
    public uint Value { get; }

    /// <summary>Whether a number has the mark.</summary>
    public bool IsIn(uint number) => (BinaryPrimitives.ReverseEndianness(number) * Factor) >> Shift == Value;

    /// <summary>The number with the mark that follows from a drawn one.</summary>
    public uint PutInto(uint drawn) =>
        BinaryPrimitives.ReverseEndianness(((Value << Shift) | (drawn >> Bits)) * _inverse);
}
