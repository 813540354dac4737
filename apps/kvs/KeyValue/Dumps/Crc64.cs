namespace Rum.KeyValue.Dumps;

/// <summary>Redis's checksum: the Jones polynomial, reflected, starting from zero.</summary>
internal static class Crc64
{
    private const ulong Polynomial = 0x95AC9329AC4BC9B5;

    private static readonly ulong[] s_table = [.. Enumerable.Range(0, 256).Select(Entry)];

    public static ulong Add(ulong sum, ReadOnlySpan<byte> bytes)
    {
        foreach (byte one in bytes)
            sum = s_table[(byte)(sum ^ one)] ^ (sum >> 8);
        return sum;
    }

    private static ulong Entry(int index)
    {
        ulong sum = (ulong)index;
        for (int bit = 0; bit < 8; bit++)
            sum = (sum >> 1) ^ ((sum & 1) * Polynomial);
        return sum;
    }
}
