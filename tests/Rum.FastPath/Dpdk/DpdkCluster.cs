using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Rum.Cli;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Keys;

namespace Rum.Dpdk.Tests;

/// <summary>
/// A silo over a virtual wire, and programs over its other end, as processes; in a network namespace of their own where
/// the wire is a pair of interfaces. The namespace has no name and ends with them, and a reaper ends them and removes
/// their files when the tests are killed. Skips the test, and says why, where the machine can't do it.
/// </summary>
internal sealed class DpdkCluster : IAsyncDisposable
{
    public const string SiloFace = "rums0",
        ClientFace = "rumc0";

    private static readonly string Root = typeof(DpdkCluster)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .First(data => data.Key == "RumRoot")
        .Value!;

    private static readonly Lock Compiling = new();
    private static string? _programs;
    private static OrphanReaper? _programsReaper;

    private readonly string _folder = Directory.CreateTempSubdirectory("rum-dpdk-").FullName;
    private readonly int _port = Ports.Free();
    private readonly List<RumProcess> _others = [];
    private readonly Way _way;
    private readonly NetworkNamespace? _namespace;
    private readonly OrphanReaper _reaper;

    private DpdkCluster(Way way, NetworkNamespace? space)
    {
        (_way, _namespace) = (way, space);
        // Every process of the cluster has the folder in its arguments or its environment, and nobody else has.
        _reaper = new OrphanReaper(
            "for p in /proc/[0-9]*; do [ \"$p\" = /proc/$$ ] || ! cat $p/cmdline $p/environ 2> "
                + "/dev/null | grep -qaF \"$1\" || kill -9 ${p#/proc/}; done; rm -rf \"$1\"",
            _folder
        );
    }

    public RumProcess Silo { get; private set; } = null!;

    /// <summary>Whose key the programs started from now on have, on a sealed way.</summary>
    public string Tenant { get; set; } = "web";

    /// <summary>Their lease in seconds: short, so that what a killed one leaves is soon free again.</summary>
    public string Lease { get; set; } = "2";

    /// <summary>RUM_DPDK_FALLBACK of those programs. Off, so that no test passes over UDP by mistake.</summary>
    public string Fallback { get; set; } = "off";

    /// <summary>Their RUM_START_TIMEOUT; empty for the default.</summary>
    public string StartTimeout { get; set; } = "";

    /// <summary>Further variables of those programs, which override all others.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    private string RootKey => Path.Combine(_folder, "cluster.key");

    private string Machines => Path.Combine(_folder, "machines.csv");

    /// <summary>Starts a silo over the wire.</summary>
    public static async Task<DpdkCluster> StartAsync(Way way)
    {
        Needs.Dpdk();
        DpdkLibrary.Load();
        NetworkNamespace? space = null;
        if (way.Mtu > 0)
        {
            space = NetworkNamespace.TryCreate(out string why);
            if (space is null)
                Assert.Skip(why);
            bool wired = way.Bridged
                ? space.TryAddBridgedWire(SiloFace, ClientFace, way.Mtu, out why)
                : space.TryAddWire(SiloFace, ClientFace, way.Mtu, out why);
            if (!wired)
                Assert.Skip(why);
        }
        var cluster = new DpdkCluster(way, space);
        await File.WriteAllTextAsync(cluster.Machines, $"127.0.0.1:{cluster._port}\n");
        if (way.Sealed)
            ClusterKeys.Create(cluster.RootKey);
        await cluster.StartSiloAsync();
        await cluster.Silo.StartsPlaneAsync();
        return cluster;
    }

    public Task StartSiloAsync() =>
        (Silo = StartSilo(_port, _way.Silo, "--init", "--data", Path.Combine(_folder, "data"))).JoinsAsync();

    /// <summary>
    /// Starts another silo, with arguments for DPDK as in <see cref="Way.Silo"/>; returns its address.
    /// </summary>
    public async Task<string> AddSiloAsync(string dpdk, params string[] more)
    {
        int port = Ports.Free();
        await File.AppendAllTextAsync(Machines, $"127.0.0.1:{port}\n");
        _others.Add(StartSilo(port, dpdk, more));
        await _others[^1].JoinsAsync();
        return $"127.0.0.1:{port}";
    }

    /// <summary>Runs a command of <c>rum</c>, which must succeed; returns its output.</summary>
    public async Task<string> CommandAsync(params string[] command)
    {
        using RumProcess rum = Within(() =>
            RumProcess.Start(
                new Dictionary<string, string> { ["RUM_KEY_FILE"] = _way.Sealed ? RootKey : "" },
                [.. command, "--machines", Machines]
            )
        );
        Assert.True(await rum.ExitAsync() == 0, rum.Said);
        return rum.Output;
    }

    /// <summary>Starts a program of tests/Rum.Client/Native/programs or apps/ over the wire's other end.</summary>
    public DpdkClient Start(string source, params string[] arguments)
    {
        string program = Compile(source);
        return Within(() =>
            new DpdkClient(
                program,
                arguments,
                new Dictionary<string, string>
                {
                    ["RUM_MACHINES"] = Machines,
                    ["RUM_LEASE"] = Lease,
                    ["RUM_START_TIMEOUT"] = StartTimeout,
                    ["RUM_CACHE"] = "8M",
                    ["RUM_KEY_FILE"] = _way.Sealed ? TenantKey() : "",
                    ["RUM_TRANSPORT"] = "dpdk",
                    ["RUM_DPDK_FALLBACK"] = Fallback,
                    ["RUM_DPDK"] = string.Format(
                        CultureInfo.InvariantCulture,
                        _way.Client,
                        _way.Mtu > 0 ? ClientFace : _folder
                    ),
                }.Concat(Variables)
            )
        );
    }

    /// <summary>Starts an agent on the programs' end of the wire.</summary>
    public RumProcess StartAgent(string socket) =>
        Within(() =>
            RumProcess.Start(
                // The reaper finds it by the folder in its environment.
                new Dictionary<string, string> { ["RUM_MACHINES"] = Machines },
                "agent",
                "--socket",
                socket,
                "--dpdk",
                string.Format(CultureInfo.InvariantCulture, _way.Client, ClientFace)
            )
        );

    /// <summary>Runs one to its end: exit code (128 + signal) and what was said.</summary>
    public async Task<(int Code, string Output)> RunAsync(string source, params string[] arguments)
    {
        using DpdkClient client = Start(source, arguments);
        return (await client.ExitAsync(), $"{client.Said}\nthe silo:\n{Silo.Errors}");
    }

    /// <summary>Runs a command where the wire is.</summary>
    public bool TryRun(string command, out string said) => _namespace!.TryRun(command, out said);

    /// <summary>Runs <c>ip</c> there, which must succeed.</summary>
    public void Ip(string arguments) => Assert.True(TryRun($"ip {arguments}", out string said), said);

    /// <summary>Lets a bridged wire lose so many in a thousand of the frames, each way.</summary>
    public bool TryLose(int perMille, out string why) => _namespace!.TryLose(SiloFace, ClientFace, perMille, out why);

    public async ValueTask DisposeAsync()
    {
        Silo.Dispose();
        _others.ForEach(static silo => silo.Dispose());
        await Task.CompletedTask;
        _reaper.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private RumProcess StartSilo(int port, string dpdk, params string[] more) =>
        Within(() =>
            RumProcess.Start(
                TestCluster.WithoutSafety([
                    .. $"silo run --self 127.0.0.1:{port} --memory 8G --http off --transport dpdk".Split(' '),
                    "--machines",
                    Machines,
                    "--dpdk",
                    string.Format(CultureInfo.InvariantCulture, dpdk, _way.Mtu > 0 ? SiloFace : _folder),
                    .. _way.Sealed ? (string[])["--key-file", RootKey] : [],
                    "--threads",
                    $"{_way.Threads}",
                    .. more,
                ])
            )
        );

    private string TenantKey()
    {
        string file = Path.Combine(_folder, $"{Tenant}.key");
        if (!File.Exists(file))
            File.WriteAllText(file, ClusterKeys.Read(RootKey).OfTenantNamed(Tenant));
        return file;
    }

    private T Within<T>(Func<T> start) => _namespace is null ? start() : _namespace.Run(start);

    private static string Compile(string source)
    {
        lock (Compiling)
        {
            _programs ??= Directory.CreateTempSubdirectory("rum-dpdk-programs-").FullName;
            _programsReaper ??= new OrphanReaper("rm -rf \"$1\"", _programs);
            string program = Path.Combine(_programs, Path.GetFileNameWithoutExtension(source)),
                libraries = Path.Combine(Root, "artifacts/native/linux-x64");
            if (File.Exists(program))
                return program;
            string[] arguments =
            [
                "-std=c11",
                "-D_GNU_SOURCE",
                "-O2",
                "-g",
                "-rdynamic",
                "-Wall",
                "-Wextra",
                "-Werror",
                "-I" + Path.Combine(Root, "include"),
                Path.Combine(Root, source),
                "-o",
                program,
                "-L" + libraries,
                "-lrum",
                "-Wl,-rpath," + libraries,
                "-lpthread",
                "-lm",
            ];
            using Process gcc = Process.Start(new ProcessStartInfo("gcc", arguments) { RedirectStandardError = true })!;
            string said = gcc.StandardError.ReadToEnd();
            gcc.WaitForExit();
            Assert.True(gcc.ExitCode == 0, $"{source} doesn't compile:\n{said}");
            return program;
        }
    }

    /// <summary>Removes the compiled programs at the end.</summary>
    static DpdkCluster() =>
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (_programs is null)
                return;
            _programsReaper!.Dispose();
            Directory.Delete(_programs, recursive: true);
        };
}
