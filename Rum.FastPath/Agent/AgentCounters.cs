namespace Rum.FastPath.Agent;

/// <summary>An agent's counters. Read by other threads without a lock, so the fields may be a moment apart.</summary>
internal readonly record struct AgentCounters
{
    /// <summary>Connections now.</summary>
    public int Programs { get; init; }

    /// <summary>Connections refused at a limit.</summary>
    public long Refused { get; init; }

    /// <summary>Connections closed because the program corrupted its rings.</summary>
    public long Violations { get; init; }

    /// <summary>Frames of programs that were passed on.</summary>
    public long Requests { get; init; }

    /// <summary>Frames of programs that were malformed or not allowed.</summary>
    public long RequestsInvalid { get; init; }

    /// <summary>Frames that were put into programs' rings.</summary>
    public long Replies { get; init; }

    /// <summary>Frames for a program that has exited or whose ring was full, or with a wrong checksum.</summary>
    public long RepliesDropped { get; init; }
}
