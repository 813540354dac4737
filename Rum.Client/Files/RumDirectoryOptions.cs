using Rum.Core;

namespace Rum;

/// <summary>How a directory is opened.</summary>
public sealed record RumDirectoryOptions
{
    /// <summary>
    /// Copies of each page, 1 to 5. A writer changes an existing directory's number too. 0: it keeps its number, and a
    /// new one gets what RUM_COPIES says, else as the cluster is
    /// configured.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>How long to wait for another session to close it, or for its lease to end; zero: not at all.</summary>
    public TimeSpan Wait { get; init; }

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfNegative(Copies);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Copies, SiloSet.Max);
        if (Wait < TimeSpan.Zero && Wait != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(
                nameof(Wait),
                Wait,
                "Expected a duration, or Timeout.InfiniteTimeSpan."
            );
    }
}
