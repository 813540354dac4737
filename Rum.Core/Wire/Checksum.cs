using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Rum.Core.Wire;

/// <summary>CRC32C (Castagnoli), as iSCSI and ext4 use it: the checksum of files and packets.</summary>
internal static class Checksum
{
    // The instruction has a latency of three cycles, so long input is summed in four independent lanes. Together
    // they take the 1,344 bytes that a packet carries at an MTU of 1,500.
    private const int LaneWords = 42;

    // For each byte of a sum and each of its values: what a lane of zeros turns it into.
    private static readonly uint[] Shifts = CreateShifts();

    /// <summary>The sum of bytes, or of bytes behind others whose sum is <paramref name="seed"/>.</summary>
    public static uint Crc(uint seed, ReadOnlySpan<byte> bytes)
    {
        uint crc = ~seed;
        for (; bytes.Length >= 4 * LaneWords * 8 && BitConverter.IsLittleEndian; bytes = bytes[(4 * LaneWords * 8)..])
            crc = FourLanes(crc, MemoryMarshal.Cast<byte, ulong>(bytes));
        while (bytes.Length >= 8)
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }
        foreach (byte one in bytes)
            crc = BitOperations.Crc32C(crc, one);
        return ~crc;
    }

    private static uint FourLanes(uint first, ReadOnlySpan<ulong> words)
    {
        words = words[..(4 * LaneWords)];
        (uint second, uint third, uint fourth) = (0, 0, 0);
        for (int i = 0; i < LaneWords; i++)
        {
            first = BitOperations.Crc32C(first, words[i]);
            second = BitOperations.Crc32C(second, words[i + LaneWords]);
            third = BitOperations.Crc32C(third, words[i + (2 * LaneWords)]);
            fourth = BitOperations.Crc32C(fourth, words[i + (3 * LaneWords)]);
        }
        return Shift(Shift(Shift(first) ^ second) ^ third) ^ fourth;
    }

    private static uint Shift(uint crc) =>
        Shifts[(byte)crc]
        ^ Shifts[256 + (byte)(crc >> 8)]
        ^ Shifts[512 + (byte)(crc >> 16)]
        ^ Shifts[768 + (crc >> 24)];

    private static uint[] CreateShifts()
    {
        uint[] shifts = new uint[4 * 256];
        for (int i = 0; i < shifts.Length; i++)
        {
            uint crc = (uint)(i % 256) << (8 * (i / 256));
            for (int word = 0; word < LaneWords; word++)
                crc = BitOperations.Crc32C(crc, 0UL);
            shifts[i] = crc;
        }
        return shifts;
    }
}
