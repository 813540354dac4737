using System.Text;
using System.Text.Unicode;

namespace Rum.Core.Council;

/// <summary>What a named segment holds. The numbers are stored.</summary>
internal enum SegmentKind : byte
{
    Segment = 0,
    Dictionary = 1,
    FileStore = 2,
    Disk = 3,
    Map = 4,
}

/// <summary>What people know a named segment by. Programs find it by its key alone.</summary>
/// <param name="Name">The user's text from which the key was derived; empty if unknown.</param>
/// <param name="Kind">What it holds, as its creator declared.</param>
/// <param name="CreatedMs">Unix time by the leader's clock; 0 if unknown.</param>
internal sealed record SegmentTag(string Name, SegmentKind Kind, long CreatedMs = 0)
{
    /// <summary>The longest name that is stored, in bytes of UTF-8.</summary>
    public const int NameBytesMax = 255;

    /// <summary>How many partitions a map has at most. Each is a segment, whose name ends with its number.</summary>
    public const int MapPartitions = 16;

    public static SegmentTag Unknown { get; } = new("", SegmentKind.Segment);

    public string? KnownName => Name.Length > 0 ? Name : null;

    public string KindText =>
        Kind switch
        {
            SegmentKind.Dictionary => "dictionary",
            SegmentKind.FileStore => "file store",
            SegmentKind.Disk => "disk",
            SegmentKind.Map => "map",
            _ => "segment",
        };

    /// <summary>The name, except that all partitions of a map have the map's name.</summary>
    public string DataName => Kind == SegmentKind.Map && Name.Split('/') is ["map", .., var map, _] ? map : Name;

    /// <summary>The keys of all partitions of the map that this is one of; none for other data.</summary>
    public IEnumerable<UInt128> KeysOfMap() =>
        from index in Enumerable.Range(0, Kind == SegmentKind.Map && Name.Length > 0 ? MapPartitions : 0)
        select KeyOf($"{Name.AsSpan(0, Name.LastIndexOf('/') + 1)}{index}", Kind);

    /// <summary>For messages, such as "disk 'scratch'"; null without a name.</summary>
    public string? Title =>
        Name.Length == 0
            ? null
            : $"{(Kind == SegmentKind.Map ? "map partition" : KindText)} '{UserText.Printable(Name)}'";

    /// <summary>Leaves out a name that cannot be stored, because released programs may use any name.</summary>
    public static SegmentTag Of(string name, SegmentKind kind) => new(IsStorable(name) ? name : "", kind);

    /// <inheritdoc cref="Of(string, SegmentKind)"/>
    public static SegmentTag Of(ReadOnlySpan<byte> name, SegmentKind kind) =>
        Of(name.Length <= NameBytesMax && Utf8.IsValid(name) ? Encoding.UTF8.GetString(name) : "", kind);

    public static UInt128 KeyOf(string name, SegmentKind kind) =>
        (kind == SegmentKind.FileStore ? SegmentKey.FromDirectory(name) : SegmentKey.FromName(name)).Value;

    /// <summary>Whether a segment with this key may have this tag.</summary>
    public bool Fits(UInt128 key) => Name.Length == 0 || (IsStorable(Name) && KeyOf(Name, Kind) == key);

    /// <summary>
    /// Fills in what the creator did not declare from a program that opens the segment by its name. Any program can
    /// open a dictionary or a disk as a plain segment, so that kind is only provisional.
    /// </summary>
    public SegmentTag CompletedBy(SegmentTag opener) =>
        opener.Name.Length > 0 && (Name.Length == 0 || (CreatedMs == 0 && Kind == SegmentKind.Segment))
            ? new(opener.Name, opener.Kind, CreatedMs)
            : this;

    /// <summary>A message about the segment, for a caller that puts the name in front itself.</summary>
    public string Abridge(string message) =>
        Title is { } title && message.StartsWith(title + ' ', StringComparison.Ordinal)
            ? "it" + message[title.Length..]
            : message;

    private static bool IsStorable(string name) =>
        Encoding.UTF8.GetByteCount(name) <= NameBytesMax && !name.Contains('\0', StringComparison.Ordinal);
}
