using Microsoft.Extensions.Logging;
using Rum.Cli;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Servers;

/// <summary>The directory with a server's files, which one server at a time has.</summary>
internal static partial class ServerDirectory
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How a server that reads and writes files only connects: it uses no local cache of pages, so that is as small as
    /// it can be; nothing faults, so no permission for that is asked for.
    /// </summary>
    public static RumClientOptions Client(string? machines, TimeSpan lease, Uri? collector = null) =>
        new()
        {
            Machines = machines,
            Lease = lease,
            CacheBytes = RumClientOptions.MinCacheBytes,
            Faults = RumFaults.Inline,
            // The library in this process talks no TLS.
            Collector = collector is { Scheme: "http" } ? collector.AbsoluteUri : null,
        };

    /// <summary>
    /// Opens it. A server that was killed has it until its lease is over; one that lives keeps it, and only a standby
    /// waits for its end.
    /// </summary>
    /// <param name="client">The session.</param>
    /// <param name="kind">What the names of this kind of server are below: "kvs".</param>
    /// <param name="name">The store's name.</param>
    /// <param name="copies">In how many silos each page is; 0: as before, or as the cluster is configured.</param>
    /// <param name="lease">The session's lease.</param>
    /// <param name="standby">Null if it does not wait; otherwise called once, when it begins to wait.</param>
    /// <param name="logger">Hears that it waits.</param>
    /// <param name="stop">Ends the waiting.</param>
    public static async Task<RumDirectory> OpenAsync(
        RumClient client,
        string kind,
        string name,
        int copies,
        TimeSpan lease,
        Func<Task>? standby,
        ILogger logger,
        CancellationToken stop
    )
    {
        var options = new RumDirectoryOptions { Copies = copies, Wait = standby is null ? 2 * lease : Pause };
        for (bool said = false; ; )
        {
            try
            {
                return await client.OpenDirectoryAsync($"{kind}/{name}", RumAccess.Write, options, stop);
            }
            catch (SegmentBusyException e) when (standby is not null)
            {
                if (said)
                    continue;
                await standby();
                StandsBy(logger, name, e.Message);
                said = true;
            }
            catch (SegmentBusyException e)
            {
                // What else a program could do with the directory is of no use to who starts a server.
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"another server has the store '{name}': {e.Message.Split("; wait ")[0]}. "
                        + "Start this one with --standby to take over when that one exits, or with another --name"
                );
            }
        }
    }

    /// <summary>
    /// Ends the process whose files may be another server's: what is in its memory may be old, and can't be stored any
    /// more, so nothing is to be saved, and no client to be answered.
    /// </summary>
    public static void EndNow(string program, RumException? why = null)
    {
        StandardStreams.WriteError(
            why is ShardLostException
                ? $"{program}: the silos have lost pages of its store. Restart it: it then waits for the store's "
                    + "recovery from a snapshot, which rum status reports"
            : why is { Error: not (RumError.SessionExpired or RumError.Fenced) }
                ? $"{program}: it cannot store writes: {why.Message} Check rum status, and restart it"
            : $"{program}: its session has ended for the reason above, so the store may have changed or belong to "
                + "another server. Restart it, or run one with --standby"
        );
        Environment.Exit(ExitCode.Failed);
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "standing by until the other server of {Name} exits: {Cause}"
    )]
    private static partial void StandsBy(ILogger logger, string name, string cause);
}
