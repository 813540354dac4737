using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Keys;

namespace Rum.Silo.Configuration;

/// <summary>
/// Checks settings and turns them into <see cref="SiloSettings"/>. All errors are gathered, each names its setting,
/// where the value came from and what was expected.
/// </summary>
internal sealed partial class SiloSettingsReader(IReadOnlyDictionary<string, SettingValue> values, Surroundings machine)
    : SettingsReader(values)
{
    private const long MemoryMin = 1 << 20,
        MemoryMax = 1L << 46;

    /// <summary>A reader for this machine, but with the files and the addresses that it is given.</summary>
    public SiloSettingsReader(
        IReadOnlyDictionary<string, SettingValue> values,
        Func<string, string> readFile,
        Func<IReadOnlyCollection<IPAddress>> localAddresses
    )
        : this(
            values,
            new Surroundings
            {
                ReadFile = path => Encoding.UTF8.GetBytes(readFile(path)),
                OwnAddresses = localAddresses,
            }
        ) { }

    /// <summary>
    /// The settings, or null with <see cref="Errors"/> or, where it only takes time, <see cref="Unresolved"/>.
    /// </summary>
    public SiloSettings? Read()
    {
        bool dev = Switch("dev");
        MachinesFile? machines = ReadMachines(dev);
        IPEndPoint? announced = Values.ContainsKey("announce") ? Address("announce", Endpoint.DefaultPort) : null;
        IPEndPoint? listens = announced is null ? null : Listen(announced);
        IPEndPoint? self =
            announced is not null ? Announced(announced, machines)
            : dev ? DevAddress()
            : machines is null ? null
            : FindSelf(machines);
        long memory = Memory();
        // The default size is never too large on purpose.
        bool? auto = dev || Values.ContainsKey("memory") ? null : false;
        bool? overcommit = Choice("overcommit", auto, ("auto", auto), ("on", true), ("off", false));
        SiloTransport transport = Choice(
            "transport",
            SiloTransport.Auto,
            ("auto", SiloTransport.Auto),
            ("udp", SiloTransport.Udp),
            ("shm", SiloTransport.SharedMemory),
            ("dpdk", SiloTransport.Dpdk)
        );
        DpdkOptions? dpdk = Dpdk(transport);
        string? agent = Agent(transport);
        int threads = Count("threads", 0, 1, FastPath.Drivers.EnginePlace.CountMax);
        int cpu = Cpu(threads);
        TimeSpan lease = Time("lease", TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(200), "from 200ms to 1h");
        TimeSpan grace = Time(
            "lease-grace",
            TimeSpan.FromHours(1),
            TimeSpan.Zero,
            "from 0s to 24h",
            TimeSpan.FromDays(1)
        );
        TimeSpan suspect = Time("suspect", TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(300), "from 300ms to 1h");
        LogLevel level = ReadLogLevel();
        SiloPlane plane = Choice(
            "plane",
            SiloPlane.Static,
            ("auto", SiloPlane.Static),
            ("static", SiloPlane.Static),
            ("orleans", SiloPlane.Orleans)
        );
        OrleansSettings orleans = Orleans() with { MapEndpoint = self is null ? null : Map(listens ?? self) };
        bool json = ReadLogJson();
        IPEndPoint? http = self is null ? null : Http(listens ?? self);
        bool init = Switch("init");
        string? data = Text("data");
        string? snapshots = Text("snapshots") ?? (data is null ? null : Path.Combine(data, "snapshots"));
        TimeSpan every = SnapshotInterval(snapshots is null ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        int keep = Count("snapshot-keep", 3, 1, 200);
        bool onStop = Values.ContainsKey("snapshot-on-stop") ? Switch("snapshot-on-stop") : snapshots is not null;
        bool recovery = Choice("snapshot-recovery", true, ("auto", true), ("off", false));
        if (snapshots is null && memory > 0 && (every > TimeSpan.Zero || onStop))
            Add(
                $"{(onStop ? "snapshot-on-stop" : "snapshot-every")}: snapshots need a directory; set "
                    + $"--snapshots (or --data), for example --snapshots /var/lib/rum/snapshots"
            );
        if (self is not null && machines is { Machines.Count: 1, HasNames: false } && data is null)
            Add(
                "data: missing; this is the only silo in the machines file, so it needs a directory "
                    + "for the council's log, for example --data /var/lib/rum"
            );
        if (init && data is null && !dev)
            Add("init: a new cluster needs a data directory, for example --data /var/lib/rum");
        int copies = Count("copies", 0, 1, SiloSet.Max);
        if (copies > 0 && !init)
            Add("copies: applies only with --init; for an existing cluster, run rum cluster copies");
        TimeSpan handOver = Time(
            "hand-over",
            TimeSpan.FromMinutes(10),
            TimeSpan.Zero,
            "from 0s to 24h",
            TimeSpan.FromDays(1)
        );
        string? keys = Text("key-file");
        SealRule security = Choice(
            "security",
            keys is null ? SealRule.None : SealRule.Require,
            ("none", SealRule.None),
            ("accept", SealRule.Accept),
            ("require", SealRule.Require)
        );
        // Who maps the silo's memory sees all of it, whoever's that is.
        bool direct = Choice("direct-reads", security != SealRule.Require, ("on", true), ("off", false));
        bool shares = Choice("operator-data", false, ("private", false), ("shared", true));
        if (Errors.Count > 0 || self is null)
            return null;

        return new SiloSettings
        {
            Self = self,
            ListensAt = listens,
            Silos = machines is null ? [self] : SilosOf(machines, self),
            HasNames = machines is { HasNames: true },
            ResolveSilos = machines is { HasNames: true } ? () => SilosOf(machines.ResolveAgain(), self) : null,
            MachinesPath = Text("machines"),
            Name = Text("name") ?? self.ToString(),
            Mac = machines?.Machines.FirstOrDefault(m => m.Endpoint.Equals(self))?.Mac ?? "",
            Label = Text("label") ?? "",
            Memory = memory,
            Overcommit = overcommit,
            Transport = transport,
            DirectReads = direct,
            SharesOperatorData = shares,
            Dpdk = dpdk,
            AgentSocket = agent,
            DataDirectory = data,
            Init = init,
            Copies = (byte)copies,
            HandOver = handOver,
            SnapshotDirectory = snapshots,
            SnapshotEvery = every,
            SnapshotKeep = keep,
            SnapshotOnStop = onStop,
            SnapshotRecovery = recovery,
            Http = http,
            HttpToken = Text("http-token") ?? "",
            Otlp = Collector("otlp"),
            KeyFile = keys,
            Security = security,
            FindsKey = keys is null && (security != SealRule.None || !Values.ContainsKey("security")),
            Threads = threads,
            Cpu = cpu,
            Lease = lease,
            LeaseGrace = grace,
            Suspect = suspect,
            Dev = dev,
            Plane = plane,
            PlaneSettings = new(Text("plane") is "auto" ? null : Text("plane"), Text("clustering")),
            Orleans = orleans,
            LogLevel = level,
            LogJson = json,
        };
    }

    private TimeSpan SnapshotInterval(TimeSpan otherwise) =>
        TimeSpanText.TryParse(Text("snapshot-every") ?? "", out TimeSpan given) && given == TimeSpan.Zero
            ? given
            : Time("snapshot-every", otherwise, TimeSpan.FromSeconds(1), "0s, or from 1s to 24h", TimeSpan.FromDays(1));

    private long Memory()
    {
        if (!Values.TryGetValue("memory", out SettingValue said))
            return 1L << 30;
        if (ByteSize.TryParse(said.Text, out long bytes) && bytes is 0 or (>= MemoryMin and <= MemoryMax))
            return bytes & ~(long)(Layout.PageSize - 1);
        // Who forgets the unit means gigabytes; 0 is a witness.
        Wrong(
            "memory",
            said,
            ByteSize.Expected
                + (
                    bytes is > 0 and < MemoryMin
                        ? $", at least 1M: {bytes} without a unit means bytes"
                        : ", at most 64T"
                )
        );
        return 0;
    }

    private OrleansSettings Orleans()
    {
        OrleansClustering clustering = Choice(
            "clustering",
            OrleansClustering.Development,
            ("council", OrleansClustering.Council),
            ("dev", OrleansClustering.Development),
            ("redis", OrleansClustering.Redis),
            ("adonet", OrleansClustering.AdoNet)
        );
        if (clustering is OrleansClustering.Redis or OrleansClustering.AdoNet && Text("connection") is null)
            Add(
                "connection: missing; clustering by "
                    + (
                        clustering == OrleansClustering.Redis
                            ? "Redis needs --connection host:port"
                            : "PostgreSQL needs --connection \"Host=...;Username=...;Database=...\""
                    )
            );
        if (Text("tls-certificate") is null && (Switch("tls-mutual") || Text("tls-authority") is not null))
            Add(
                "tls-certificate: missing; TLS needs a certificate with its private key, for example "
                    + "--tls-certificate silo.p12"
            );
        return new OrleansSettings
        {
            Clustering = clustering,
            Connection = Text("connection") ?? "",
            DashboardPassword = Text("dashboard-password") ?? "",
            TlsCertificate = Text("tls-certificate") ?? "",
            TlsAuthority = Text("tls-authority") ?? "",
            TlsMutual = Switch("tls-mutual"),
        };
    }

    private DpdkOptions? Dpdk(SiloTransport transport)
    {
        bool there = Values.TryGetValue("dpdk", out SettingValue said);
        if (transport != SiloTransport.Dpdk)
        {
            if (there)
                Add($"dpdk: ({said.Origin}) requires --transport dpdk");
            return null;
        }
        try
        {
            return DpdkOptions.Parse(there ? said.Text : "");
        }
        catch (DpdkException e)
        {
            Add($"dpdk: {e.Message} (from {said.Origin})");
            return null;
        }
    }

    private string? Agent(SiloTransport transport)
    {
        if (!Values.TryGetValue("agent", out SettingValue said))
            return null;
        if (!AgentSocket.TryParse(said.Text, out string? path))
            Wrong("agent", said, AgentSocket.Expected);
        else if (path is not null && transport != SiloTransport.Dpdk)
            Add($"agent: ({said.Origin}) requires --transport dpdk");
        return path;
    }

    private int Cpu(int threads)
    {
        if (!Values.TryGetValue("cpu", out SettingValue said))
            return -1;
        if (
            int.TryParse(said.Text, NumberStyles.None, CultureInfo.InvariantCulture, out int cpu) && machine.HasCpu(cpu)
        )
        {
            if (!Enumerable.Range(cpu, threads).All(machine.HasCpu))
                Add(
                    $"cpu: ({said.Origin}) {threads} threads need the CPUs {cpu} to {cpu + threads - 1}; "
                        + "lower --threads, or see: lscpu"
                );
            return cpu;
        }
        Wrong("cpu", said, "the number of a CPU that this process may use, from 0; see: taskset -cp 1, lscpu");
        return -1;
    }

    private IPEndPoint? Map(IPEndPoint listens)
    {
        int port = listens.Port + OrleansSettings.MapOffset;
        if (!Values.TryGetValue("map", out SettingValue said))
            return port <= IPEndPoint.MaxPort ? new IPEndPoint(listens.Address, port) : null;
        return said.Text == "off" ? null : Address("map", port);
    }

    private IPEndPoint? Http(IPEndPoint listens)
    {
        if (!Values.TryGetValue("http", out SettingValue said))
            return listens.Port + 80 <= 65535
                ? new IPEndPoint(
                    IPAddress.IsLoopback(listens.Address) ? listens.Address : IPAddress.Loopback,
                    listens.Port + 80
                )
                : null;
        return said.Text == "off" ? null : Address("http", listens.Port + 80);
    }
}
