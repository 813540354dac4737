using System.Numerics;
using Rum.Core.Wire;

namespace Rum.FastPath.Frames;

/// <summary><see cref="Checksum"/> for native memory.</summary>
internal static unsafe class Crc32C
{
    /// <summary>The CRC of a block, from the usual start.</summary>
    public static uint Compute(byte* data, int length) => Checksum.Crc(0, new(data, length));

    /// <summary>Advances a raw (not inverted) CRC over a block.</summary>
    public static uint Update(uint crc, byte* data, int length) => ~Checksum.Crc(~crc, new(data, length));

    /// <summary>Advances a raw CRC over eight bytes.</summary>
    public static uint Update(uint crc, ulong word) => BitOperations.Crc32C(crc, word);
}
