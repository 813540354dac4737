namespace Rum.Silo.Snapshots.Upkeep;

/// <summary>How often and how fast a silo looks after its snapshots. The simulator shortens the times.</summary>
internal sealed record UpkeepPace
{
    /// <summary>Between two looks at the directory and at the files' lengths and dates.</summary>
    public TimeSpan Look { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Between two checks of all indexes, and of the copies that are known to be bad.</summary>
    public TimeSpan Recheck { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long an absent silo may take to restart before its copies are replaced.</summary>
    public TimeSpan Absence { get; init; } = TimeSpan.FromMinutes(5);

    public TimeSpan FirstScrub { get; init; } = TimeSpan.FromMinutes(10);

    public TimeSpan ScrubPause { get; init; } = TimeSpan.FromHours(6);

    public long ScrubBytesPerSecond { get; init; } = 32 << 20;
}
