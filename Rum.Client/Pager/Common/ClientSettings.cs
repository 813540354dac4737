using System.Net;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Agent;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Common;

/// <summary>What the environment says to a client process. Read once, at <c>rum_init</c>.</summary>
internal sealed record ClientSettings
{
    /// <summary>The smallest cache that still makes progress.</summary>
    public const long CacheBytesMin = 256 << 10;

    private const long CacheBytesDefault = 64L << 20,
        AutoCacheBytesMax = 1L << 40;

    // A council that has just lost its leader answers again within seconds; nobody wants to wait much longer to hear
    // that there is no silo.
    private static readonly TimeSpan StartTimeoutDefault = TimeSpan.FromSeconds(8);

    /// <summary>The name of the session; null: this process's program and id.</summary>
    public string? ClientName { get; init; }

    /// <summary>RUM_LABEL: shown to operators with the program's name.</summary>
    public string Label { get; private init; } = "";

    /// <summary>RUM_MACHINES: the machines file, empty for the local development silo.</summary>
    public string Machines { get; private init; } = "";

    /// <summary>RUM_CACHE: local bytes for pages, all included.</summary>
    public long CacheBytes { get; private init; } = CacheBytesDefault;

    /// <summary>RUM_CACHE=auto: the cache follows the free memory, up to <see cref="CacheBytes"/>.</summary>
    public bool CacheIsAuto { get; private init; }

    /// <summary>The transport that keeps pages in this process: for measuring what a real one costs.</summary>
    public const string Floor = "floor";

    /// <summary>RUM_TRANSPORT: auto, shm, udp, dpdk or <see cref="Floor"/>.</summary>
    public string Transport { get; private init; } = "auto";

    /// <summary>Whether the process drives a DPDK port itself.</summary>
    public bool OwnsPort => Transport == "dpdk";

    /// <summary>RUM_DPDK: EAL arguments and, behind "--", the driver's own.</summary>
    public string Dpdk { get; private init; } = "";

    /// <summary>RUM_DPDK_FALLBACK: whether pages go over UDP while their DPDK path fails.</summary>
    public bool DpdkFallback { get; private init; } = true;

    /// <summary>RUM_AGENT: where the machine's agent listens if one runs; null: it is not used.</summary>
    public string? Agent { get; private init; }

    /// <summary>RUM_UDP_OFFLOAD. It is validated here; sockets take it from <see cref="UdpOffloadSetting"/>.</summary>
    internal bool UdpOffload { get; private init; } = true;

    /// <summary>RUM_UDP_PAYLOAD: payload bytes per UDP frame sent; zero: by the path's MTU.</summary>
    public int UdpPayload { get; private init; }

    /// <summary>RUM_KEY_FILE: the key by which this process speaks to the silos, empty for none.</summary>
    public string KeyFile { get; private init; } = "";

    /// <summary>RUM_PAGER: auto, move or copy.</summary>
    public string Pager { get; private init; } = "auto";

    /// <summary>RUM_DMA=pinned: the program pins the buffers of I/O that eviction cannot see.</summary>
    public bool PinsDma { get; private init; }

    /// <summary>RUM_PAGERS: the pager engines; 0: as many as the load asks for.</summary>
    public int Pagers { get; private init; }

    /// <summary>RUM_WORKERS: the pager's workers; null: as many as the load asks for.</summary>
    public int? Workers { get; private init; }

    /// <summary>RUM_FAULT: handler or inline.</summary>
    public FaultMode Faults { get; private init; }

    /// <summary>RUM_FAULT_TIMEOUT: how long an access waits for its page; zero for ever.</summary>
    public TimeSpan FaultTimeout { get; private init; }

    /// <summary>RUM_START_TIMEOUT: how long <c>rum_init</c> looks for a silo.</summary>
    public TimeSpan StartTimeout { get; init; } = StartTimeoutDefault;

    /// <summary>RUM_LEASE: the lease asked for; zero for the council's default.</summary>
    public TimeSpan Lease { get; private init; }

    /// <summary>
    /// RUM_COPIES: copies of each page of what this process allocates and doesn't ask otherwise for; 0: as the cluster
    /// is configured.
    /// </summary>
    public byte Copies { get; private init; }

    /// <summary>RUM_RELAY: whether pages go through another silo while theirs can't be reached from here.</summary>
    public bool Relay { get; private init; } = true;

    /// <summary>
    /// RUM_SHARE_CPU: whether the pager may share the CPU of a thread that faults; null: unless seccomp is on.
    /// </summary>
    public bool? ShareCpu { get; private init; }

    /// <summary>RUM_METRICS: where Prometheus finds this process's counters; null: nowhere.</summary>
    public IPEndPoint? Metrics { get; private init; }

    /// <summary>
    /// RUM_OTLP: the collector of OpenTelemetry for counters, commands and some of the faults; null: none.
    /// </summary>
    public Collector? Otlp { get; private init; }

    /// <summary>RUM_PAGE_TRACE: the file for a trace of the pages that are used; empty: none.</summary>
    public string PageTrace { get; private init; } = "";

    /// <summary>RUM_LOG: what goes to stderr.</summary>
    public LogLevel Log { get; private init; } = LogLevel.Warn;

    /// <summary>Reads the environment. Throws BadConfiguration naming the variable.</summary>
    public static ClientSettings Read(Func<string, string?> variable) =>
        new()
        {
            Machines = variable("RUM_MACHINES") ?? "",
            Label = LabelOf(variable("RUM_LABEL") ?? ""),
            CacheBytes = Size(variable, "RUM_CACHE", CacheBytesDefault),
            CacheIsAuto = IsAuto(variable("RUM_CACHE")),
            Transport = OneOf(variable, "RUM_TRANSPORT", "auto", "shm", "udp", "dpdk", Floor),
            Dpdk = variable("RUM_DPDK") ?? "",
            DpdkFallback = OneOf(variable, "RUM_DPDK_FALLBACK", "on", "off") == "on",
            Agent = AgentOf(variable("RUM_AGENT")),
            UdpPayload = Payload(variable, "RUM_UDP_PAYLOAD"),
            UdpOffload = OneOf(variable, "RUM_UDP_OFFLOAD", "on", "off") == "on",
            KeyFile = variable(ProcessKeys.Variable) ?? "",
            Pager = OneOf(variable, "RUM_PAGER", "auto", "move", "copy"),
            PinsDma = OneOf(variable, "RUM_DMA", "checked", "pinned") == "pinned",
            Pagers = PagersOf(variable("RUM_PAGERS")),
            Workers = WorkersOf(variable("RUM_WORKERS")),
            Faults = Enum.Parse<FaultMode>(OneOf(variable, "RUM_FAULT", "handler", "inline"), ignoreCase: true),
            FaultTimeout = Time(variable, "RUM_FAULT_TIMEOUT"),
            StartTimeout =
                Time(variable, "RUM_START_TIMEOUT") is var patience && patience > TimeSpan.Zero
                    ? patience
                    : StartTimeoutDefault,
            Lease = Time(variable, "RUM_LEASE"),
            Copies = CopiesOf(variable("RUM_COPIES")),
            Relay = OneOf(variable, "RUM_RELAY", "on", "off") == "on",
            ShareCpu = OneOf(variable, "RUM_SHARE_CPU", "auto", "on", "off") switch
            {
                "auto" => null,
                var said => said == "on",
            },
            Metrics = LocalAddress(variable, "RUM_METRICS"),
            Otlp = CollectorOf(variable("RUM_OTLP")),
            PageTrace = variable("RUM_PAGE_TRACE") ?? "",
            // There is nothing to say beyond warnings; info and debug stay valid for those who set them.
            Log =
                OneOf(variable, "RUM_LOG", "warn", "error", "info", "debug") == "error"
                    ? LogLevel.Error
                    : LogLevel.Warn,
        };

    private static Collector? CollectorOf(string? text) =>
        string.IsNullOrEmpty(text) ? null : Collector.Parse(text) ?? throw Wrong("RUM_OTLP", text, Collector.Expected);

    private static string LabelOf(string text) =>
        ProgramIdentity.IsValid(text)
            ? text
            : throw Wrong("RUM_LABEL", UserText.Printable(text), ProgramIdentity.ExpectedLabel);

    private static string? AgentOf(string? text) =>
        string.IsNullOrEmpty(text) ? AgentSocket.DefaultPath
        : AgentSocket.TryParse(text, out string? path) ? path
        : throw Wrong("RUM_AGENT", text, AgentSocket.Expected);

    private static int PagersOf(string? text) =>
        string.IsNullOrEmpty(text) || IsAuto(text) ? 0
        : int.TryParse(text, out int pagers) && pagers is >= 1 and <= WriteSequence.ClientsMax ? pagers
        : throw Wrong("RUM_PAGERS", text, $"auto, or 1 to {WriteSequence.ClientsMax}");

    private static int? WorkersOf(string? text) =>
        string.IsNullOrEmpty(text) || IsAuto(text) ? null
        : int.TryParse(text, out int workers) && workers is >= 0 and <= WorkerCount.Max ? workers
        : throw Wrong("RUM_WORKERS", text, $"auto, or 0 to {WorkerCount.Max}");

    private static byte CopiesOf(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return 0;
        return byte.TryParse(text, out byte copies) && copies is >= 1 and <= SiloSet.Max
            ? copies
            : throw Wrong("RUM_COPIES", text, $"1 to {SiloSet.Max}");
    }

    internal static bool IsAuto(string? text) => "auto".Equals(text?.Trim(), StringComparison.OrdinalIgnoreCase);

    private static long Size(Func<string, string?> variable, string name, long unset)
    {
        string? text = variable(name);
        if (string.IsNullOrEmpty(text))
            return unset;
        if (IsAuto(text))
            return Math.Clamp(FreeMemory.ReadLimit(), CacheBytesMin, AutoCacheBytesMax);
        if (!ByteSize.TryParse(text, out long bytes))
            throw Wrong(name, text, $"{ByteSize.Expected}, or auto");
        if (bytes < CacheBytesMin)
            throw Wrong(name, text, $"at least {ByteSize.Format(CacheBytesMin)}");
        return bytes;
    }

    private static IPEndPoint? Address(Func<string, string?> variable, string name)
    {
        string? text = variable(name);
        if (string.IsNullOrEmpty(text))
            return null;
        return IPEndPoint.TryParse(text, out IPEndPoint? address) && address.Port != 0
            ? address
            : throw Wrong(name, text, "ip:port");
    }

    /// <summary>A port of this machine alone, or an address that others reach.</summary>
    private static IPEndPoint? LocalAddress(Func<string, string?> variable, string name) =>
        ushort.TryParse(variable(name), out ushort port) && port != 0
            ? new IPEndPoint(IPAddress.Loopback, port)
            : Address(variable, name);

    private static int Payload(Func<string, string?> variable, string name)
    {
        string? text = variable(name);
        if (string.IsNullOrEmpty(text))
            return 0;
        bool good =
            int.TryParse(text, out int bytes)
            && bytes is >= UdpDriverOptions.MaxPayloadMin and <= UdpDriverOptions.MaxPayloadMax;
        return good
            ? bytes
            : throw Wrong(name, text, $"{UdpDriverOptions.MaxPayloadMin} to {UdpDriverOptions.MaxPayloadMax} bytes");
    }

    private static TimeSpan Time(Func<string, string?> variable, string name)
    {
        string? text = variable(name);
        if (string.IsNullOrEmpty(text))
            return TimeSpan.Zero;
        return TimeSpanText.TryParse(text, out TimeSpan time)
            ? time
            : throw Wrong(name, text, $"{TimeSpanText.Expected}, at most 1d");
    }

    /// <summary>The first of the allowed words where the variable isn't set.</summary>
    private static string OneOf(Func<string, string?> variable, string name, params string[] allowed)
    {
        string? text = variable(name);
        if (string.IsNullOrEmpty(text))
            return allowed[0];
        foreach (string word in allowed)
        {
            if (word.Equals(text, StringComparison.OrdinalIgnoreCase))
                return word;
        }
        throw Wrong(name, text, string.Join(", ", allowed));
    }

    private static CallException Wrong(string name, string text, string expected) =>
        new(RumError.BadConfiguration, $"the environment variable {name} is '{text}'; expected {expected}.");
}

/// <summary>How much is said on stderr.</summary>
internal enum LogLevel
{
    /// <summary>What went wrong.</summary>
    Error,

    /// <summary>What may go wrong.</summary>
    Warn,
}
