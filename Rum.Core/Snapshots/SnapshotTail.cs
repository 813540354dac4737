using System.Buffers.Binary;
using Rum.Core.Wire;

namespace Rum.Core.Snapshots;

/// <summary>What follows the footer of a version 3 file: the index, zeros, and a trailer that ends the file.</summary>
/// <remarks>
/// <code>
/// trailer 0: |position of the footer|  8: |length of the index|crc of the index|  16: |magic|crc of the 20 bytes|
/// </code>
/// </remarks>
internal static class SnapshotTail
{
    public const int TrailerBytes = 24;

    private const uint Magic = 0x58495352; // "RSIX"

    /// <summary>The index and the trailer, padded.</summary>
    public static byte[] Write(ulong snapshot, long footerAt, IReadOnlyDictionary<(ulong, uint), SavedExtent> extents)
    {
        byte[] index = SnapshotFormat.Grow((ref SpanWriter to) => SnapshotIndex.Write(ref to, snapshot, extents));
        byte[] bytes = new byte[SnapshotFormat.Padded(index.Length + TrailerBytes)];
        index.CopyTo(bytes, 0);
        Span<byte> trailer = bytes.AsSpan(^TrailerBytes..);
        BinaryPrimitives.WriteInt64LittleEndian(trailer, footerAt);
        BinaryPrimitives.WriteInt32LittleEndian(trailer[8..], index.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[12..], Checksum.Crc(0, index));
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[16..], Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[20..], Checksum.Crc(0, trailer[..20]));
        return bytes;
    }

    /// <summary>Where the footer starts, by the last bytes of a file; -1 if they are not a trailer.</summary>
    public static long FooterPosition(ReadOnlySpan<byte> end)
    {
        if (end.Length < TrailerBytes)
            return -1;
        ReadOnlySpan<byte> trailer = end[^TrailerBytes..];
        return
            BinaryPrimitives.ReadUInt32LittleEndian(trailer[16..]) == Magic
            && BinaryPrimitives.ReadUInt32LittleEndian(trailer[20..]) == Checksum.Crc(0, trailer[..20])
            ? BinaryPrimitives.ReadInt64LittleEndian(trailer)
            : -1;
    }

    /// <summary>Reads the index from the footer and all that follows it; null if any of that is damaged.</summary>
    public static Dictionary<(ulong Segment, uint Extent), SavedExtent>? Read(ReadOnlySpan<byte> tail, ulong snapshot)
    {
        if (FooterPosition(tail) < 0 || SnapshotFormat.ReadFooter(tail, snapshot) is null)
            return null;
        ReadOnlySpan<byte> trailer = tail[^TrailerBytes..];
        int length = BinaryPrimitives.ReadInt32LittleEndian(trailer[8..]);
        if (length < 0 || length > tail.Length - SnapshotFormat.Block - TrailerBytes)
            return null;
        ReadOnlySpan<byte> index = tail[^SnapshotFormat.Padded(length + TrailerBytes)..][..length];
        return BinaryPrimitives.ReadUInt32LittleEndian(trailer[12..]) == Checksum.Crc(0, index)
            ? SnapshotIndex.Read(index, snapshot)
            : null;
    }
}
