using Rum.Core;

namespace Rum;

/// <summary>A name and its current segment, as <see cref="RumClient.ListNamesAsync"/> reports them.</summary>
public sealed class RumNameInfo
{
    internal RumNameInfo(string name, string kind) => (Name, Kind) = (name, kind);

    /// <summary>The name, or the hex digits of <see cref="Key"/> if the cluster does not store it.</summary>
    public string Name { get; }

    /// <summary>segment, dictionary, file store, disk or map.</summary>
    public string Kind { get; }

    /// <summary>The key by which its segment can be opened.</summary>
    public SegmentKey Key { get; internal init; }

    /// <summary>The segment's number, which differs for each version.</summary>
    public ulong Version { get; internal init; }

    /// <summary>The segment's length in bytes.</summary>
    public long Length { get; internal init; }

    /// <summary>Whether it is a published version, and not an ordinary segment.</summary>
    public bool IsPublished { get; internal init; }

    /// <summary>The name.</summary>
    public override string ToString() => Name;
}
