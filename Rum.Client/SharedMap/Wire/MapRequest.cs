using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.SharedMap.Wire;

/// <summary>
/// A request frame, little-endian:
/// <code>
/// length:4 id:4 operation:1 flags:1 keyLength:2 expected:8 version:8 lifetimeMs:8 slidingMs:8 key value [sizeLimit:8]
/// </code>
/// </summary>
internal readonly record struct MapRequest(MapOperation Operation, ReadOnlyMemory<byte> Key)
{
    public const int HeaderBytes = 44;
    public const int BytesMax = HeaderBytes + MapLimits.KeyBytesMax + MapLimits.ValueBytesMax + sizeof(long);

    public uint Id { get; init; }

    public MapFlags Flags { get; init; }

    /// <summary>The version that a conditional write requires, 0 for an absent key; or a partition's number.</summary>
    public long Expected { get; init; }

    /// <summary>
    /// The longest value that a get may return; 0 for any. The client's silo sets it, in the field of
    /// <see cref="Expected"/>, which silos of 0.2.0 ignore in a get.
    /// </summary>
    public long ValueBytesMax
    {
        get => ReturnsValue ? Math.Clamp(Expected, 0, MapLimits.ValueBytesMax) : 0;
        init => Expected = value;
    }

    /// <summary>The version that a set stores. The client draws it, so that a repetition can recognize it.</summary>
    public long Version { get; init; }

    /// <summary>0 for none.</summary>
    public long LifetimeMs { get; init; }

    /// <summary>0 for none.</summary>
    public long SlidingMs { get; init; }

    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The bytes beyond which this write must not grow the map; 0 for no limit.</summary>
    public long SizeLimit { get; init; }

    public int Bytes => HeaderBytes + Key.Length + Value.Length + (SizeLimit == 0 ? 0 : sizeof(long));

    public bool Stores => Operation is MapOperation.Set or MapOperation.Increment;

    public bool Writes => Stores || Operation is MapOperation.Remove or MapOperation.DeletePartition;

    public bool ReturnsValue => Operation is MapOperation.Get or MapOperation.Peek;

    /// <summary>Whether <see cref="Expected"/> selects the partition, instead of the key.</summary>
    public bool NamesPartition =>
        Operation
            is MapOperation.DeletePartition
                or MapOperation.ListKeys
                or MapOperation.Measure
                or MapOperation.Release;

    /// <summary>Inspecting a map does not create it.</summary>
    public bool CreatesPartition => !NamesPartition && Operation != MapOperation.Peek;

    /// <summary>Reads the first of some complete frames, and removes it from them.</summary>
    /// <exception cref="InvalidDataException">It is not a valid request.</exception>
    public static MapRequest Take(ref ReadOnlyMemory<byte> frames)
    {
        ReadOnlySpan<byte> frame = frames.Span;
        int length = ReadInt32LittleEndian(frame);
        int keyLength = length < HeaderBytes ? 0 : ReadUInt16LittleEndian(frame[10..]);
        var flags = (MapFlags)frame[9];
        int valueEnd = flags.HasFlag(MapFlags.Limited) ? length - sizeof(long) : length;
        if (valueEnd < HeaderBytes + keyLength)
            throw new InvalidDataException("a request is shorter than its header and key");
        var request = new MapRequest((MapOperation)frame[8], frames.Slice(HeaderBytes, keyLength))
        {
            Id = ReadUInt32LittleEndian(frame[4..]),
            Flags = flags & ~MapFlags.Limited,
            Expected = ReadInt64LittleEndian(frame[12..]),
            Version = ReadInt64LittleEndian(frame[20..]),
            LifetimeMs = ReadInt64LittleEndian(frame[28..]),
            SlidingMs = ReadInt64LittleEndian(frame[36..]),
            Value = frames[(HeaderBytes + keyLength)..valueEnd],
            SizeLimit = valueEnd == length ? 0 : ReadInt64LittleEndian(frame[valueEnd..]),
        };
        frames = frames[length..];
        return request.IsValid() ? request : throw new InvalidDataException("a request has a field out of range");
    }

    public EntryTerms TermsAt(long nowMs) =>
        new(LifetimeMs == 0 ? long.MaxValue : nowMs + LifetimeMs, SlidingMs, Flags.HasFlag(MapFlags.Evictable));

    public void WriteTo(Span<byte> frame)
    {
        WriteInt32LittleEndian(frame, Bytes);
        WriteUInt32LittleEndian(frame[4..], Id);
        (frame[8], frame[9]) = ((byte)Operation, (byte)(SizeLimit == 0 ? Flags : Flags | MapFlags.Limited));
        WriteUInt16LittleEndian(frame[10..], (ushort)Key.Length);
        WriteInt64LittleEndian(frame[12..], Expected);
        WriteInt64LittleEndian(frame[20..], Version);
        WriteInt64LittleEndian(frame[28..], LifetimeMs);
        WriteInt64LittleEndian(frame[36..], SlidingMs);
        Key.Span.CopyTo(frame[HeaderBytes..]);
        Value.Span.CopyTo(frame[(HeaderBytes + Key.Length)..]);
        if (SizeLimit != 0)
            WriteInt64LittleEndian(frame[(Bytes - sizeof(long))..], SizeLimit);
    }

    private bool IsValid() =>
        Key.Length <= MapLimits.KeyBytesMax
        && Value.Length <= MapLimits.ValueBytesMax
        && Flags < MapFlags.Limited
        && (
            !Flags.HasFlag(MapFlags.Evictable)
            || (Operation == MapOperation.Set && !Flags.HasFlag(MapFlags.Conditional))
        )
        && SizeLimit is 0 or >= MapLimits.SizeLimitMin
        && (!NamesPartition || Expected is >= 0 and < MapLimits.Partitions)
        && LifetimeMs is >= 0 and <= MapLimits.LifetimeMsMax
        && SlidingMs is >= 0 and <= MapLimits.LifetimeMsMax
        && Operation switch
        {
            MapOperation.Get or MapOperation.Refresh or MapOperation.Remove or MapOperation.Peek => Value.IsEmpty,
            MapOperation.Set => Version != 0,
            MapOperation.Increment => Version != 0 && Value.Length == sizeof(long),
            MapOperation.DeletePartition or MapOperation.ListKeys or MapOperation.Measure => Value.IsEmpty,
            MapOperation.Release => Version is > 0 and <= int.MaxValue && Value.IsEmpty,
            _ => false,
        };
}
