using Microsoft.Extensions.Logging;

namespace Rum.Silo.Council;

/// <summary>What a seat of the council logs.</summary>
internal static partial class CouncilLog
{
    [LoggerMessage(
        100,
        LogLevel.Information,
        "council of cluster {Cluster}, generation {Generation}: recovered to decree {Decree}, {Sessions} sessions"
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

    [LoggerMessage(103, LogLevel.Warning, "session {Session} expired: {Why}")]
    public static partial void LogSessionExpired(this ILogger log, ulong session, string why);

    [LoggerMessage(
        121,
        LogLevel.Warning,
        "session {Session} sent no heartbeat for its whole lease; "
            + "its anonymous memory stays for {Grace} (--lease-grace), or until somebody needs the room"
    )]
    public static partial void LogSessionSilent(this ILogger log, ulong session, string grace);

    [LoggerMessage(104, LogLevel.Information, "silo {Name} joined as silo {Id}, incarnation {Incarnation}")]
    public static partial void LogJoined(this ILogger log, string name, ushort id, string incarnation);

    [LoggerMessage(
        122,
        LogLevel.Information,
        "the data directory of silo {Before} is that of silo {Now} now: {Before} has left as soon as it is silent"
    )]
    public static partial void LogMoved(this ILogger log, string before, string now);

    [LoggerMessage(105, LogLevel.Information, "silo {Id} left")]
    public static partial void LogLeft(this ILogger log, ushort id);

    [LoggerMessage(107, LogLevel.Warning, "silo {Name} is silent; what it stores can't be had until it is heard again")]
    public static partial void LogSilent(this ILogger log, string name);

    [LoggerMessage(120, LogLevel.Information, "silo {Name} is doubted by others: it is listened to more closely")]
    public static partial void LogDoubted(this ILogger log, string name);

    [LoggerMessage(
        119,
        LogLevel.Warning,
        "silo {Name} is taken for dead: the other copies of what it stores go on without it"
    )]
    public static partial void LogSuspected(this ILogger log, string name);

    [LoggerMessage(108, LogLevel.Information, "silo {Name} is heard again")]
    public static partial void LogHeardAgain(this ILogger log, string name);

    [LoggerMessage(
        109,
        LogLevel.Information,
        "leads the council from decree {Decree} on, round {Round}; {Sessions} sessions have a full lease"
    )]
    public static partial void LogLeads(this ILogger log, ulong decree, ulong round, int sessions);

    [LoggerMessage(110, LogLevel.Information, "leads the council no more, after decree {Decree}")]
    public static partial void LogLeadsNoMore(this ILogger log, ulong decree);

    [LoggerMessage(111, LogLevel.Information, "proposes a council of {Silos}")]
    public static partial void LogCouncil(this ILogger log, string silos);

    [LoggerMessage(
        112,
        LogLevel.Error,
        "{Disk}. This silo's seat of the council is silent until that can be written: "
            + "make room there or mend the disk, it is tried again by itself. {Until}. Pages are served as before"
    )]
    public static partial void LogSilenced(this ILogger log, string disk, string until);

    [LoggerMessage(
        113,
        LogLevel.Information,
        "the council's log can be written again after {Seconds} s: this silo's seat votes again, "
            + "as after a restart (start {Start}), from decree {Decree} on"
    )]
    public static partial void LogReturned(this ILogger log, long seconds, ulong start, ulong decree);

    [LoggerMessage(114, LogLevel.Warning, "no last checkpoint: {Disk}. Nothing is missing, the log has it all")]
    public static partial void LogNoCheckpoint(this ILogger log, string disk);

    [LoggerMessage(
        130,
        LogLevel.Information,
        "the cluster's feature level is now {Level}: silos older than RUM {Version} can no longer join"
    )]
    public static partial void LogLevelRaised(this ILogger log, int level, string version);

    [LoggerMessage(106, LogLevel.Critical, "the council has failed and decides nothing any more")]
    public static partial void LogFailed(this ILogger log, Exception defect);
}
