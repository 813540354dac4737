namespace Rum.Silo.Council;

/// <summary>What this seat has done since its start.</summary>
internal struct CouncilCounters
{
    /// <summary>Decrees applied.</summary>
    public long Decrees;

    /// <summary>Commands in them.</summary>
    public long Commands;

    /// <summary>Requests that only read.</summary>
    public long Queries;

    /// <summary>Sessions whose lease ended.</summary>
    public long SessionsExpired;

    /// <summary>Nanoseconds spent in making records durable.</summary>
    public long SyncNs;

    /// <summary>Checkpoints written.</summary>
    public long Checkpoints;

    /// <summary>The last decree.</summary>
    public ulong Decree;

    /// <summary>Bytes of log since the last checkpoint.</summary>
    public long LogBytes;

    /// <summary>Open sessions.</summary>
    public long Sessions;

    /// <summary>Times that this seat became the leader.</summary>
    public long Elections;

    /// <summary>Times that it found a silo unresponsive as the leader.</summary>
    internal long SilosMissed;
}
