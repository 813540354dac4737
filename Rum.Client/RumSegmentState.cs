namespace Rum;

/// <summary>
/// What a name refers to, as <see cref="RumClient.WaitForChangeAsync"/> reports it. The default is a name without a
/// segment.
/// </summary>
public readonly record struct RumSegmentState
{
    /// <summary>Differs for each segment that the name has referred to; 0 if there is none.</summary>
    public ulong Version { get; internal init; }

    /// <summary>The segment's length in bytes.</summary>
    public long Length { get; internal init; }

    /// <summary>Whether some of its pages are lost.</summary>
    public bool IsLost { get; internal init; }

    /// <summary>Whether the name has a segment.</summary>
    public bool Exists => Version != 0;
}
