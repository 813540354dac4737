using System.Collections.Immutable;

namespace Rum.KeyValue.Streams;

/// <summary>A stream without consumer groups. It is immutable, so a checkpoint can write it beside clients.</summary>
/// <param name="Entries">In the order of their IDs.</param>
/// <param name="Last">The highest ID so far, also if its entry was trimmed.</param>
/// <param name="HeapBytes">An estimate of the memory that the entries take.</param>
internal sealed record StreamValue(ImmutableList<StreamEntry> Entries, UInt128 Last, long HeapBytes)
{
    // The first byte of the stored form.
    private const byte FormatVersion = 1;

    private const int EntryOverhead = 120,
        StringOverhead = 32;

    private static readonly Comparer<StreamEntry> s_byId = Comparer<StreamEntry>.Create(
        static (one, other) => one.Id.CompareTo(other.Id)
    );

    public static StreamValue Empty { get; } = new([], 0, 0);

    public static StreamValue Read(BinaryReader reader)
    {
        if (reader.ReadByte() is var version and not FormatVersion)
            throw new InvalidDataException($"a stream has the format {version}, which needs a newer rum-kvs");
        StreamValue stream = Empty;
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            UInt128 id = ReadId(reader);
            byte[][] strings = new byte[reader.ReadInt32()][];
            for (int i = 0; i < strings.Length; i++)
                strings[i] = reader.ReadBytes(reader.ReadInt32());
            stream = stream.Append(new StreamEntry(id, strings));
        }
        return stream with { Last = ReadId(reader) };
    }

    public static StreamValue Read(byte[] stored)
    {
        using var reader = new BinaryReader(new MemoryStream(stored));
        return Read(reader);
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(FormatVersion);
        writer.Write(Entries.Count);
        foreach (StreamEntry entry in Entries)
        {
            WriteId(writer, entry.Id);
            writer.Write(entry.Strings.Length);
            foreach (byte[] text in entry.Strings)
            {
                writer.Write(text.Length);
                writer.Write(text);
            }
        }
        WriteId(writer, Last);
    }

    /// <summary>The stored form.</summary>
    public byte[] ToBytes()
    {
        using var stored = new MemoryStream();
        using (var writer = new BinaryWriter(stored))
            Write(writer);
        return stored.ToArray();
    }

    /// <summary>Adds an entry whose ID is above <see cref="Last"/>.</summary>
    public StreamValue Append(StreamEntry entry) => new(Entries.Add(entry), entry.Id, HeapBytes + HeapBytesOf(entry));

    public StreamValue WithoutFirst(int count) =>
        new(Entries.RemoveRange(0, count), Last, HeapBytes - Entries.Take(count).Sum(HeapBytesOf));

    /// <summary>How many entries have an ID below this one, or with <paramref name="orEqual"/> up to it.</summary>
    public int CountBelow(UInt128 id, bool orEqual = false)
    {
        int at = Entries.BinarySearch(new StreamEntry(id, []), s_byId);
        return at < 0 ? ~at : at + (orEqual ? 1 : 0);
    }

    /// <summary>Where the block ends that begins at an entry. Redis packs a stream in blocks of this size.</summary>
    public int EndOfBlock(int first)
    {
        const int EntriesMax = 100,
            BytesMax = 4096;
        int end = first + 1;
        for (long bytes = Entries[first].Bytes; end < Math.Min(Entries.Count, first + EntriesMax); end++)
            if ((bytes += Entries[end].Bytes) >= BytesMax)
                break;
        return end;
    }

    private static long HeapBytesOf(StreamEntry entry) =>
        EntryOverhead + ((long)StringOverhead * entry.Strings.Length) + entry.Bytes;

    private static UInt128 ReadId(BinaryReader reader) => StreamId.Of(reader.ReadUInt64(), reader.ReadUInt64());

    private static void WriteId(BinaryWriter writer, UInt128 id)
    {
        writer.Write(StreamId.MsOf(id));
        writer.Write((ulong)id);
    }
}
