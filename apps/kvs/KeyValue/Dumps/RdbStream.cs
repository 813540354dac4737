using System.Buffers.Binary;
using System.Globalization;
using Rum.KeyValue.Streams;

namespace Rum.KeyValue.Dumps;

/// <summary>
/// A stream in RDB's format. It has blocks, each an ID and a listpack: how many entries live and are deleted, the usual
/// fields, a zero, then the entries. An entry has flags, the distance of its ID from the block's, its strings, and how
/// many elements that were.
/// </summary>
internal static class RdbStream
{
    private const int IdBytes = 16,
        IsDeleted = 1,
        HasUsualFields = 2;

    /// <summary>Reads what follows the type; <paramref name="hasCounters"/> for the types of Redis 7.</summary>
    public static StreamValue Read(RdbReader reader, bool hasCounters)
    {
        // The first ID, the highest deleted one, and how many entries there ever were: only groups need them.
        const int Counters = 5;
        StreamValue stream = StreamValue.Empty;
        for (long left = reader.ReadLength(); left > 0; left--)
        {
            byte[] id = reader.ReadString();
            List<byte[]> elements = [];
            PackedStrings.ReadListpack(reader.ReadString(), elements);
            UInt128 first = id.Length == IdBytes ? BinaryPrimitives.ReadUInt128BigEndian(id) : throw Damaged();
            foreach (StreamEntry entry in EntriesOf(first, new Queue<byte[]>(elements)))
                stream = entry.Id > stream.Last ? stream.Append(entry) : throw Damaged();
        }
        long length = reader.ReadLength();
        UInt128 last = StreamId.Of(reader.ReadUnsigned(), reader.ReadUnsigned());
        for (int i = 0; hasCounters && i < Counters; i++)
            reader.ReadUnsigned();
        if (reader.ReadLength() > 0)
            throw new InvalidDataException("streams with consumer groups are not supported");
        return length == stream.Entries.Count && last >= stream.Last ? stream with { Last = last } : throw Damaged();
    }

    /// <summary>Writes it as Redis 5 does.</summary>
    public static void Write(StreamValue stream, RdbWriter writer)
    {
        List<StreamEntry[]> blocks = [];
        for (int at = 0; at < stream.Entries.Count; at += blocks[^1].Length)
            blocks.Add([.. stream.Entries.GetRange(at, stream.EndOfBlock(at) - at)]);
        writer.WriteLength(blocks.Count);
        Span<byte> id = stackalloc byte[IdBytes];
        foreach (StreamEntry[] block in blocks)
        {
            BinaryPrimitives.WriteUInt128BigEndian(id, block[0].Id);
            writer.WriteString(id);
            writer.WriteString(Pack(block));
        }
        writer.WriteLength(stream.Entries.Count);
        writer.WriteUnsigned(StreamId.MsOf(stream.Last));
        writer.WriteUnsigned((ulong)stream.Last);
        writer.WriteLength(0);
    }

    private static IEnumerable<StreamEntry> EntriesOf(UInt128 first, Queue<byte[]> rest)
    {
        Take(rest, 2);
        byte[][] usual = Take(rest, Number(rest));
        Take(rest, 1);
        while (rest.Count > 0)
        {
            long flags = Number(rest);
            UInt128 id = StreamId.Of(StreamId.MsOf(first) + (ulong)Number(rest), (ulong)first + (ulong)Number(rest));
            byte[][] strings =
                (flags & HasUsualFields) == 0
                    ? Take(rest, 2 * Number(rest))
                    : [.. Take(rest, usual.Length).SelectMany((value, i) => (byte[][])[usual[i], value])];
            Take(rest, 1);
            if ((flags & IsDeleted) == 0)
                yield return new StreamEntry(id, strings);
        }
    }

    private static byte[] Pack(StreamEntry[] block)
    {
        var pack = new ListpackWriter();
        pack.Add(block.Length).Add(0).Add(0).Add(0);
        foreach ((UInt128 id, byte[][] strings) in block)
        {
            pack.Add(0).Add((long)(StreamId.MsOf(id) - StreamId.MsOf(block[0].Id)));
            pack.Add((long)((ulong)id - (ulong)block[0].Id)).Add(strings.Length / 2);
            foreach (byte[] text in strings)
                pack.Add(text);
            pack.Add(4 + strings.Length);
        }
        return pack.ToArray();
    }

    private static byte[][] Take(Queue<byte[]> rest, long count) =>
        count >= 0 && count <= rest.Count
            ? [.. Enumerable.Range(0, (int)count).Select(_ => rest.Dequeue())]
            : throw Damaged();

    private static long Number(Queue<byte[]> rest) =>
        rest.TryDequeue(out byte[]? text) && long.TryParse(text, CultureInfo.InvariantCulture, out long number)
            ? number
            : throw Damaged();

    private static InvalidDataException Damaged() => new("a stream is damaged");
}
