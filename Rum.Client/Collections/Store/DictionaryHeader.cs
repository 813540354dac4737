using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>How a dictionary compares its keys.</summary>
internal enum KeyComparison
{
    Default,
    IgnoreCase,
    Comparer,

    /// <summary>By <see cref="CanonicalJson.StateOf"/>. With Default, all JSON of an object counts.</summary>
    JsonState,
}

/// <summary>
/// The first page of a dictionary in format 2. Only an unrecorded key shape ever changes. Its magic number is written
/// last, over that of format 1 in a migration, so all else stands behind that format's header.
/// </summary>
/// <param name="Fields">The fixed part.</param>
/// <param name="KeyType">See <see cref="ValueCodec{T}.Name"/>.</param>
/// <param name="ValueType">The same.</param>
/// <param name="KeyPlan">See <see cref="Collections.KeyPlan"/>; empty if all bytes of a key count as they are.</param>
internal sealed record DictionaryHeader(HeaderFields Fields, string KeyType, string ValueType, byte[] KeyPlan)
{
    internal const ulong Magic = 0x52554D2D44494332; // "RUM-DIC2"

    /// <summary>
    /// A new dictionary's segment is this much longer than its pages. That tells one whose creator was killed before
    /// it wrote the header from any other segment of zeros.
    /// </summary>
    internal const int MarkBytes = 723;

    private const int FieldsOffset = 64;

    /// <summary>Unknown in a dictionary of 0.2, whose header has zeros here.</summary>
    internal StructLayoutId KeyLayout { get; init; }

    /// <inheritdoc cref="KeyLayout"/>
    internal StructLayoutId ValueLayout { get; init; }

    /// <summary>See <see cref="Collections.KeyShape"/>.</summary>
    internal uint KeyShape { get; init; }

    /// <summary>Bytes of a slot: with the entry if it has a fixed size, else with a <see cref="BlobSlot"/>.</summary>
    internal int SlotBytes => SlotBytesOf(Fields.KeyBytes, Fields.ValueBytes);

    internal static int SlotBytesOf(int keyBytes, int valueBytes) =>
        Bucket.TagBytes + (keyBytes > 0 ? keyBytes + valueBytes : Unsafe.SizeOf<BlobSlot>());

    internal static DictionaryHeader Read(RumSegment segment)
    {
        byte[] page = new byte[SegmentPages.PageBytes];
        segment.Read(0, page);
        int rest = FieldsOffset + Unsafe.SizeOf<HeaderFields>();
        using var reader = new BinaryReader(new MemoryStream(page, rest, page.Length - rest));
        return new(
            MemoryMarshal.Read<HeaderFields>(page.AsSpan(FieldsOffset)),
            reader.ReadString(),
            reader.ReadString(),
            reader.ReadBytes(reader.ReadInt32())
        )
        {
            KeyLayout = new(reader.ReadUInt32(), reader.ReadUInt32()),
            ValueLayout = new(reader.ReadUInt32(), reader.ReadUInt32()),
            KeyShape = reader.ReadUInt32(),
        };
    }

    /// <summary>Makes the segment a dictionary of this format, on the silos too.</summary>
    internal void Write(RumSegment segment)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(MemoryMarshal.AsBytes([Fields]));
        writer.Write(KeyType);
        writer.Write(ValueType);
        writer.Write(KeyPlan.Length);
        writer.Write(KeyPlan);
        writer.Write(MemoryMarshal.AsBytes([KeyLayout, ValueLayout]));
        writer.Write(KeyShape);
        segment.Write(FieldsOffset, bytes.ToArray().AsSpan());
        segment.Write(0, Magic);
        if (!segment.Key.IsAnonymous)
            segment.FlushAsync(0, SegmentPages.PageBytes).AsTask().GetAwaiter().GetResult();
    }
}

/// <param name="Seed">Of the hash; random, so that nobody can choose keys that collide.</param>
/// <param name="FirstRoot">The page of the first root.</param>
/// <param name="FirstDepth">An empty dictionary has 2 to this power buckets.</param>
/// <param name="KeyBytes">0 unless entries are stored in their slots.</param>
/// <param name="ValueBytes">The same.</param>
/// <param name="Comparison">How keys are compared.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct HeaderFields(
    long Seed,
    int FirstRoot,
    int FirstDepth,
    int KeyBytes,
    int ValueBytes,
    KeyComparison Comparison
);
