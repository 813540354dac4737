namespace Rum.Silo.Configuration;

/// <summary>A setting of <c>rum silo run</c>.</summary>
/// <inheritdoc/>
internal sealed record SiloSetting(string Key, string Argument, string Help)
    : Setting(Key, Argument, Help, VariablePrefix)
{
    /// <summary>What the names of all variables begin with.</summary>
    public const string VariablePrefix = "RUM_SILO_";

    /// <summary>All of them, in the order of the help.</summary>
    public static IReadOnlyList<SiloSetting> All { get; } =
    [
        new("dev", "", "Run one development silo on 127.0.0.1:7400, with no machines file and no disk"),
        new("machines", "file", "File that lists the cluster's silos, one per line: ip[:port],mac or a host name"),
        new(
            "self",
            "ip:port",
            "This silo's entry in the machines file (default: the entry with an address of this machine)"
        ),
        new(
            "announce",
            "ip[:port]",
            "This silo's entry in the machines file when the address is not local (published ports, "
                + "NAT). The silo listens on --self, or else on all addresses"
        ),
        new("memory", "size", "Memory offered to the cluster: 4G, 512Mi (default 1G); 0 for a witness that only votes"),
        new(
            "overcommit",
            "auto|on|off",
            "Offer all of --memory even when the machine is short of memory; auto does so with --dev, or if "
                + "--memory exceeds the whole machine or cgroup (default auto)"
        ),
        new(
            "transport",
            "udp|shm|dpdk|auto",
            "Transport for pages; auto is UDP, plus shared memory for local clients (default auto)"
        ),
        new(
            "direct-reads",
            "on|off",
            "Let local programs of the same user read any tenant's pages directly from the silo's "
                + "memory (default on; off with --key-file)"
        ),
        new(
            "dpdk",
            "arguments",
            "With --transport dpdk: EAL arguments, then ' -- ' and driver options; see docs/operating/dpdk.md "
                + "and rum dpdk check"
        ),
        new(
            "agent",
            "on|off|path",
            "With --transport dpdk: share the port with this machine's programs, as rum agent does; a path names "
                + "another socket (default off)"
        ),
        new("data", "directory", "Directory for the council's log; a silo without one is never a council member"),
        new("init", "", "Initialize a new cluster if the data directory is empty and no other silo has one"),
        new("copies", "n", "With --init: copies of each page, 1 to 5 (default: 2, as soon as there are two silos)"),
        new(
            "hand-over",
            "time",
            "How long SIGTERM or SIGINT waits for other silos to copy what only this one holds; 0s turns that off "
                + "(default 10m)"
        ),
        new(
            "snapshots",
            "directory",
            "Directory for this silo's snapshot files (default: snapshots in the data directory)"
        ),
        new(
            "snapshot-every",
            "time",
            "Interval of scheduled snapshots, or 0s for none; the council leader's value applies (default 1m with a "
                + "directory)"
        ),
        new("snapshot-keep", "n", "Number of scheduled snapshots to keep, and of those taken on stop (default 3)"),
        new(
            "snapshot-recovery",
            "auto|off",
            "Whether lost segments return from the silos' snapshots automatically; the council leader's value applies "
                + "(default auto)"
        ),
        new(
            "snapshot-on-stop",
            "",
            "Take a snapshot on SIGTERM or SIGINT before exiting; a second signal exits at once (default true with a "
                + "directory)"
        ),
        new(
            "http",
            "ip:port",
            "Address of the HTTP endpoints /rum, /health, /status, /stats and /metrics, or 'off' "
                + "(default: 127.0.0.1, port + 80)"
        ),
        new(
            "http-token",
            "secret",
            "Token required for all HTTP endpoints except /health; use the same on every silo (default: none)"
        ),
        new(
            "otlp",
            "url",
            "Export metrics and command traces to an OpenTelemetry collector over HTTP, such as "
                + "http://collector:4318 (default: none)"
        ),
        new(
            "key-file",
            "file",
            "The cluster's root key, the same on every silo (default: cluster.key in the data "
                + "directory; with --dev, a key that the user's programs find automatically)"
        ),
        new(
            "security",
            "none|accept|require",
            "require refuses peers without a key; accept serves them too, for upgrades (default "
                + "require if the silo has a key, else none)"
        ),
        new(
            "operator-data",
            "private|shared",
            "shared lets every tenant read and change what operators create; use the same on every silo "
                + "(default private)"
        ),
        new(
            "threads",
            "n",
            "Threads that serve pages, up to 64 (default: one per 4 CPUs, up to 8; with DPDK, by NIC speed; "
                + "1 with --cpu)"
        ),
        new("cpu", "n", "Pin those threads to the CPUs from this one on (default: none)"),
        new(
            "suspect",
            "time",
            "Failure timeout: a silo that sends no heartbeat for this long is marked dead (default 1s)"
        ),
        new("lease", "time", "How long a client may be unresponsive before others can take its segments (default 10s)"),
        new("lease-grace", "time", "How much longer its anonymous memory is kept, unless it has exited (default 1h)"),
        new("name", "text", "The silo's name in rum status (default: its ip:port)"),
        new("label", "text", "The silo's rack or zone (default: none)"),
        new(
            "plane",
            "auto|static|orleans",
            "Control plane: orleans sends commands through grains, static directly to the council; auto follows "
                + "rum cluster plane, which is orleans in new clusters (default auto)"
        ),
        new(
            "clustering",
            "council|dev|redis|adonet",
            "Where Orleans stores its membership table: on the council, in the first silo's memory, in Redis or in "
                + "PostgreSQL (default: follow rum cluster plane, which is council in new clusters)"
        ),
        new(
            "connection",
            "text",
            "Connection string of Redis (host:port) or PostgreSQL (Host=...;Username=...;Database=...)"
        ),
        new(
            "map",
            "ip:port",
            "Address of the shared map's endpoint on the Orleans plane, or 'off' (default: the silo's, port + 60)"
        ),
        new(
            "dashboard-password",
            "secret",
            "Password of user rum for the Orleans dashboard at /dashboard (default: generated at each "
                + "start; see the log)"
        ),
        new(
            "tls-certificate",
            "file",
            "PKCS#12 file with the certificate and private key for Orleans connections (default: no TLS)"
        ),
        new(
            "tls-authority",
            "file",
            "PEM file of the authority that must have signed peers' certificates (default: the system's)"
        ),
        new("tls-mutual", "", "Require a certificate from TLS clients too"),
        new("log-level", "error|warn|info|debug", "Lowest level that is logged to stderr (default info)"),
        new("log-format", "text|json", "Log each message as a text line or as a JSON object (default text)"),
    ];

    /// <summary>All of them, and who has them.</summary>
    public static SettingGroup Group { get; } = new("a silo", "rum silo run --help", VariablePrefix, All);

    /// <summary>The setting of a key, or null.</summary>
    public static SiloSetting? Find(string key) => All.FirstOrDefault(s => s.Key == key);

    /// <inheritdoc/>
    public override bool IsSecret(string value) =>
        Key == "connection"
            ? value.Contains("password", StringComparison.OrdinalIgnoreCase)
                || value.Contains("pwd", StringComparison.OrdinalIgnoreCase)
            : base.IsSecret(value);
}
