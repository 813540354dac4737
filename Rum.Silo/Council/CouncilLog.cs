using Microsoft.Extensions.Logging;

namespace Rum.Silo.Council;

/// <summary>What a seat of the council logs.</summary>
internal static partial class CouncilLog
{
    [LoggerMessage(
        100,
        LogLevel.Information,
        "council of cluster {Cluster}, generation {Generation}: recovered to log index {Decree}, {Sessions} sessions"
    )]
    public static partial void LogRecovered(
        this ILogger log,
        Guid cluster,
        uint generation,
        ulong decree,
        int sessions
    );

    [LoggerMessage(101, LogLevel.Information, "session {Session} opened by {Client}, lease {LeaseMs} ms")]
    public static partial void LogSessionOpened(this ILogger log, ulong session, string client, int leaseMs);

    [LoggerMessage(102, LogLevel.Information, "session {Session} closed")]
    public static partial void LogSessionClosed(this ILogger log, ulong session);

    [LoggerMessage(103, LogLevel.Warning, "session {Session} expired: {Why} (proposed by {Proposer})")]
    public static partial void LogSessionExpired(this ILogger log, ulong session, string why, string proposer);

    [LoggerMessage(
        121,
        LogLevel.Warning,
        "session {Session} sent no heartbeat for its whole lease; its anonymous memory is kept for "
            + "{Grace} (--lease-grace), or until the capacity is needed (proposed by {Proposer})"
    )]
    public static partial void LogSessionSilent(this ILogger log, ulong session, string grace, string proposer);

    [LoggerMessage(104, LogLevel.Information, "silo {Name} joined as silo {Id}, incarnation {Incarnation}")]
    public static partial void LogJoined(this ILogger log, string name, ushort id, string incarnation);

    [LoggerMessage(
        122,
        LogLevel.Information,
        "silo {Now} now has the data directory of silo {Before}; {Before} is removed as soon as it is unresponsive"
    )]
    public static partial void LogMoved(this ILogger log, string before, string now);

    [LoggerMessage(105, LogLevel.Information, "silo {Id} left")]
    public static partial void LogLeft(this ILogger log, ushort id);

    [LoggerMessage(
        107,
        LogLevel.Warning,
        "silo {Name} is unresponsive; pages stored only there are unavailable until it responds"
    )]
    public static partial void LogSilent(this ILogger log, string name);

    [LoggerMessage(119, LogLevel.Warning, "silo {Name} is marked dead; failing over to the other copies")]
    public static partial void LogSuspected(this ILogger log, string name);

    [LoggerMessage(108, LogLevel.Information, "silo {Name} is responding again")]
    public static partial void LogHeardAgain(this ILogger log, string name);

    [LoggerMessage(
        109,
        LogLevel.Information,
        "became the council's leader at log index {Decree}, round {Round}; renewed the leases of {Sessions} sessions"
    )]
    public static partial void LogLeads(this ILogger log, ulong decree, ulong round, int sessions);

    [LoggerMessage(110, LogLevel.Information, "stopped being the council's leader after log index {Decree}")]
    public static partial void LogLeadsNoMore(this ILogger log, ulong decree);

    [LoggerMessage(111, LogLevel.Information, "proposing a council of {Silos}")]
    public static partial void LogCouncil(this ILogger log, string silos);

    [LoggerMessage(
        112,
        LogLevel.Error,
        "{Disk}. This silo does not vote until the write succeeds: free space or fix the disk, and it "
            + "retries automatically. {Until}. Pages are still served"
    )]
    public static partial void LogSilenced(this ILogger log, string disk, string until);

    [LoggerMessage(
        113,
        LogLevel.Information,
        "the council's log is writable again after {Seconds} s: this silo votes again (start {Start}) "
            + "from log index {Decree}"
    )]
    public static partial void LogReturned(this ILogger log, long seconds, ulong start, ulong decree);

    [LoggerMessage(
        114,
        LogLevel.Warning,
        "could not write a final checkpoint: {Disk}. Nothing is lost, because the log is complete"
    )]
    public static partial void LogNoCheckpoint(this ILogger log, string disk);

    [LoggerMessage(
        130,
        LogLevel.Information,
        "the cluster's feature level is now {Level}: silos older than RUM {Version} can no longer join"
    )]
    public static partial void LogLevelRaised(this ILogger log, int level, string version);

    [LoggerMessage(131, LogLevel.Information, "tenant {Name} is bound to number {Number}, key generation {Generation}")]
    public static partial void LogTenant(this ILogger log, string name, uint number, uint generation);

    [LoggerMessage(132, LogLevel.Information, "silo {Name} has a permit to stop")]
    public static partial void LogStopPermitted(this ILogger log, string name);

    [LoggerMessage(133, LogLevel.Information, "silo {Name} did not stop; its permit has expired")]
    public static partial void LogStopExpired(this ILogger log, string name);

    [LoggerMessage(
        134,
        LogLevel.Warning,
        "a silo at {Newcomer} cannot join in place of {Name}, which still answers at {Address}; check its settings"
    )]
    public static partial void LogNameInUse(this ILogger log, string newcomer, string name, string address);

    [LoggerMessage(
        135,
        LogLevel.Warning,
        "segment {Segment} was requested, and is taken from the unresponsive session {Session}"
    )]
    public static partial void LogSegmentRevoked(this ILogger log, ulong segment, ulong session);

    [LoggerMessage(136, LogLevel.Warning, "the council's log in {Directory} was deleted, and has been written again")]
    public static partial void LogRewritten(this ILogger log, string directory);

    [LoggerMessage(106, LogLevel.Critical, "the council member has failed and no longer processes commands")]
    public static partial void LogFailed(this ILogger log, Exception defect);
}
