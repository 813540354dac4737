using System.Text;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Hosting;

namespace Rum;

/// <summary>
/// Settings of <see cref="RumClient"/>. What is null comes from the environment variable named with it, else the
/// default.
/// One process has one session: clients with equal settings share it, others are refused with
/// <see cref="RumConfigurationException"/>.
/// </summary>
public sealed record RumClientOptions
{
    /// <summary>The smallest <see cref="CacheBytes"/>, 1 MiB.</summary>
    public const long MinCacheBytes = 1L << 20;

    /// <summary>The largest <see cref="CacheBytes"/>, 1 TiB.</summary>
    public const long MaxCacheBytes = 1L << 40;

    /// <summary>
    /// Path of the machines file (<c>RUM_MACHINES</c>); default: the local dev silo at 127.0.0.1:7400.
    /// </summary>
    public string? Machines { get; set; }

    /// <summary>
    /// Addresses of silos instead of <see cref="Machines"/>, as host or host:port and separated by commas.
    /// </summary>
    public string? Silos { get; set; }

    /// <summary>Bytes of local memory for pages, kept exactly (<c>RUM_CACHE</c>); default 64 MiB.</summary>
    public long? CacheBytes { get; set; }

    /// <summary>How pages travel (<c>RUM_TRANSPORT</c>); default automatic.</summary>
    public RumTransport? Transport { get; set; }

    /// <summary>
    /// With <see cref="RumTransport.Dpdk"/>: EAL arguments and, behind "--", the driver's own (<c>RUM_DPDK</c>); see
    /// docs/operating/dpdk.md.
    /// </summary>
    public string? Dpdk { get; set; }

    /// <summary>How pages get into the program (<c>RUM_PAGER</c>); default automatic.</summary>
    public RumPaging? Paging { get; set; }

    /// <summary>Who resolves faults (<c>RUM_FAULT</c>); default <see cref="RumFaults.Handler"/>.</summary>
    public RumFaults? Faults { get; set; }

    /// <summary>
    /// After this a page that can't be had is given up (<c>RUM_FAULT_TIMEOUT</c>): calls throw, a plain load ends the
    /// process with SIGBUS. <see cref="Timeout.InfiniteTimeSpan"/>: wait for ever, like a hard network mount. Default
    /// infinite.
    /// </summary>
    public TimeSpan? FaultTimeout { get; set; }

    /// <summary>
    /// Without heartbeats for so long the silos end the session (<c>RUM_LEASE</c>); from 100 ms to 24 h. The
    /// default is the silos' <c>--lease</c>.
    /// </summary>
    public TimeSpan? Lease { get; set; }

    /// <summary>
    /// Whether pages go through another silo while theirs can't be reached from here but from there (<c>RUM_RELAY</c>);
    /// default true. Without it writes to them wait until the link is back.
    /// </summary>
    public bool? Relay { get; set; }

    /// <summary>
    /// The file with this program's key, where the silos want one (<c>RUM_KEY_FILE</c>); made by <c>rum key tenant</c>.
    /// </summary>
    public string? KeyFile { get; set; }

    /// <summary>
    /// A collector of OpenTelemetry for this process's counters, commands and some of its page faults, as
    /// http://host:port (<c>RUM_OTLP</c>); default none.
    /// </summary>
    public string? Collector { get; set; }

    /// <summary>
    /// Shown to operators with the program's name (<c>RUM_LABEL</c>): at most 64 printable characters; default none.
    /// </summary>
    public string? Label { get; set; }

    /// <summary>
    /// Threads that wait for absent pages on behalf of asynchronous calls, started when needed; default 64. So many
    /// calls can wait at once, the others queue behind them. The calls to one silo take at most three quarters.
    /// </summary>
    public int WaitThreads { get; set; } = 64;

    /// <summary><see cref="Silos"/> as the text of a machines file.</summary>
    internal string? SiloLines =>
        Silos is null ? null : string.Join('\n', Silos.Split(',', StringSplitOptions.TrimEntries));

    /// <summary>
    /// Reads a connection string such as <c>Silos=a:7400,b:7400;CacheBytes=512M;Lease=30s</c>. Its keys are the names
    /// of these properties, in any case.
    /// </summary>
    /// <exception cref="RumConfigurationException">A key is unknown, or a value cannot be read.</exception>
    public static RumClientOptions Parse(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        var options = new RumClientOptions();
        RumClientOptionsReader.Read(options, connectionString);
        return options;
    }

    /// <summary>What is wrong, for a person; empty when nothing is.</summary>
    internal IEnumerable<string> Problems()
    {
        if (Machines is "")
            yield return "Machines is empty: leave it null for the local dev silo, or name a machines file.";
        if (Silos is not null && Machines is not null)
            yield return "Silos and Machines are both set: set only one of them.";
        // Names are resolved when the client connects.
        if (
            SiloLines is { } lines
            && !MachinesFile.TryParse("entry", Encoding.UTF8.GetBytes(lines), static _ => [], out _, out string why)
        )
            yield return $"Silos is '{Silos}': it must list host or host:port, separated by commas ({why}).";
        if (CacheBytes is < MinCacheBytes or > MaxCacheBytes)
            yield return $"CacheBytes is {CacheBytes}: "
                + $"it must be from {MinCacheBytes} (1 MiB) to {MaxCacheBytes} (1 TiB).";
        if (Transport is { } transport && !Enum.IsDefined(transport))
            yield return $"Transport is {(int)transport}: it must be Auto, SharedMemory, Udp or Dpdk.";
        if (Paging is { } paging && !Enum.IsDefined(paging))
            yield return $"Paging is {(int)paging}: it must be Auto, Move or Copy.";
        if (Faults is { } faults && !Enum.IsDefined(faults))
            yield return $"Faults is {(int)faults}: it must be Handler or Inline.";
        if (
            FaultTimeout is { } timeout
            && timeout != Timeout.InfiniteTimeSpan
            && (timeout < TimeSpan.FromMilliseconds(1) || timeout > TimeSpan.FromDays(1))
        )
            yield return $"FaultTimeout is {timeout}: it must be from a millisecond to a day, or infinite.";
        if (Lease is { TotalMilliseconds: < LeaseLimits.MsMin or > LeaseLimits.MsMax })
            yield return $"Lease is {Lease}: it must be from 100 ms to 24 h.";
        if (Label is not null && !ProgramIdentity.IsValid(Label))
            yield return $"Label is invalid: it must have {ProgramIdentity.ExpectedLabel}.";
        if (WaitThreads is < 1 or > 1024)
            yield return $"WaitThreads is {WaitThreads}: it must be from 1 to 1024.";
    }
}
