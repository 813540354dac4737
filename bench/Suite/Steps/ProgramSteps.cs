using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Programs of the system on remote memory, as <c>rum run</c> and <c>rum-lua</c> have them, by turns with the same on
/// local memory. Each run gives two figures: its elapsed time, and its processor time (".cpu").
/// </summary>
internal static class ProgramSteps
{
    private const string OfPrograms = "programs.",
        AllLocal = ".local",
        Cpu = ".cpu",
        Redis = "redis-server";

    // Times the scale.
    private const int Rows = 100_000,
        RedisKeys = 16_000,
        RedisReads = 60_000,
        SortedLines = 150_000;

    private const int RedisBytes = 1000;

    private static readonly (string Name, int Percent)[] ProgramShares = [(".50", 50), (".25", 25)];

    private static IEnumerable<Job> Jobs =>
        [
            new(
                "sqlite3",
                "sqlite3",
                static (context, _) =>
                    [
                        "sqlite3",
                        "-cmd",
                        $".parameter set $rows {Text(Rows * ScaleOf(context))}",
                        ":memory:",
                        Script("rows.sql"),
                    ],
                ("RUM_RUN_AT_LEAST", "2K")
            ),
            new(
                "sort",
                "sort",
                static (context, _) => ["sort", "--parallel=1", "-S", "256M", LinesIn(context)],
                ("LC_ALL", "C")
            ),
            new("lua.trees", "lua5.4", static (context, cache) => Lua(context, cache, Script("trees.lua"))),
            new("lua.strings", "lua5.4", static (context, cache) => Lua(context, cache, Script("strings.lua"))),
            new(
                "redis.zipf",
                Redis,
                static (_, _) => [Redis, "--bind", "127.0.0.1", "--save", "", "--port"],
                ("RUM_RUN_MMAP", "on")
            ),
        ];

    public static IEnumerable<BenchStep> All() => Jobs.Select(OfProgram);

    /// <summary>Each batch program with half of its memory across these links, and over shared memory.</summary>
    public static IEnumerable<BenchStep> OverLinks(string[] links) =>
        Jobs.Where(static job => job.Program != Redis).Select(job => OverLinks(job, [NetworkSteps.Shm, .. links]));

    /// <summary>
    /// At scale 1 RUM's start weighs against a program, and code and libraries, which count as its memory, for it.
    /// </summary>
    private static int ScaleOf(BenchContext context) => context.Quick ? 1 : 10;

    private static BenchStep OfProgram(Job job)
    {
        string local = OfPrograms + job.Name + AllLocal;
        string[] elapsed = [local, .. ProgramShares.Select(share => OfPrograms + job.Name + share.Name)];
        return new([.. elapsed, .. elapsed.Select(static figure => figure + Cpu)], FreeOnly, 1, (context, layout) =>
            RunByTurns(context, layout, job)
        )
        {
            Of = figure =>
                figure.StartsWith(local, StringComparison.Ordinal) ? null
                : elapsed.Contains(figure) ? local
                : local + Cpu,
            RatioOfRates = true,
            Missing = job.Missing,
        };
    }

    private static BenchStep OverLinks(Job job, string[] links)
    {
        string Figure(string link) => $"net.{job.Name}.{link}";
        return new([.. links.Select(Figure)], NetworkSteps.NetworkOnly, 1, (context, layout) =>
        {
            int half = MemoryKibOf(context, job) / 2;
            return links.ToDictionary(Figure, link =>
            {
                BenchServer silo = NetworkSteps.SiloAt(context, layout, link);
                // A new silo has not touched its memory yet, nor compiled its code.
                context.Run(NetworkSteps.Faults(context, layout, link, "store", 200_000));
                var remote = new Remote(
                    half,
                    silo.MachinesFile,
                    Text(silo.ProcessId),
                    silo.KeyFile,
                    context.At(silo.Kind)
                );
                return Sample.OfLaps([BenchContext.ToSample(Timed(context, job, remote))]);
            });
        })
        {
            Of = figure => figure == Figure(links[0]) ? null : Figure(links[0]),
            RatioOfRates = true,
            Missing = job.Missing,
        };
    }

    // The run on local memory also warms up.
    private static int MemoryKibOf(BenchContext context, Job job) =>
        Timed(context, job, null).GetProperty("memory_kib").GetInt32();

    private static Dictionary<string, Sample> RunByTurns(BenchContext context, BenchLayout layout, Job job)
    {
        string name = OfPrograms + job.Name;
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "1G");
        Remote? With(int? cache) => cache is int some ? new(some, silo.MachinesFile, silo.ProcessIds, "", []) : null;
        int kib = MemoryKibOf(context, job);
        (string Name, int? Cache)[] turns =
        [
            (AllLocal, null),
            .. ProgramShares.Select(share => (share.Name, (int?)(kib * share.Percent / 100))),
        ];
        // A new silo hasn't touched its memory yet, nor compiled its code.
        Timed(context, job, With(turns[1].Cache));
        var figures = new Dictionary<string, Sample>();
        foreach ((string share, int? cache) in turns)
        {
            JsonElement printed = Timed(context, job, With(cache));
            Sample elapsed = BenchContext.ToSample(printed);
            double cpuUs = printed.GetProperty("cpu_us").GetDouble();
            // As a lap, so that it is compared with the run beside it.
            figures[name + share] = Sample.OfLaps([elapsed]);
            figures[name + share + Cpu] = Sample.OfLaps([elapsed with { P50Us = cpuUs, OpsPerSecond = 1e6 / cpuUs }]);
        }

        return figures;
    }

    private static JsonElement Timed(BenchContext context, Job job, Remote? remote)
    {
        string[] command = job.Command(context, remote?.CacheKib);
        IEnumerable<(string Name, string Value)> variables = job.Environment;
        if (remote is not null)
        {
            variables =
            [
                .. variables,
                ("RUM_MACHINES", remote.Machines),
                ("RUM_KEY_FILE", remote.KeyFile),
                ("RUM_CACHE", $"{Text(remote.CacheKib)}K"),
            ];
            // rum-lua is RUM's own.
            if (command[0] != context.Server("rum-lua"))
                variables =
                [
                    .. variables,
                    ("RUM_RUN_REQUIRE", "on"),
                    ("LD_PRELOAD", Path.Combine(AppContext.BaseDirectory, "librum-preload.so")),
                ];
        }

        var program = new BenchProgram([
            .. remote?.At ?? [],
            context.Program("timed"),
            "--peers",
            remote?.ProcessIds ?? "0",
            "--",
            "env",
            .. variables.Select(static one => $"{one.Name}={one.Value}"),
            .. command,
        ]);
        return command[0] == Redis ? ServeZipf(context, program) : context.Run(program)[^1];
    }

    /// <summary>Fills a server, reads from it, and has it end, so that its processor time is known.</summary>
    private static JsonElement ServeZipf(BenchContext context, BenchProgram program)
    {
        int port = FreePorts.Tcp(1)[0];
        using Process server = context.Begin(program with { Command = [.. program.Command, Text(port)] });
        using OrphanReaper reaper = OrphanReaper.Of(server);
        Task<string> errors = server.StandardError.ReadToEndAsync();
        try
        {
            using TcpClient last = Connect(server, port);
            context.RunProgram(
                context.Program("peer"),
                [
                    "--protocol",
                    "redis",
                    "--port",
                    Text(port),
                    "--op",
                    "get",
                    "--keys",
                    Text(RedisKeys * ScaleOf(context)),
                    "--bytes",
                    Text(RedisBytes),
                    "--pattern",
                    "zipf",
                    "--connections",
                    Text(KvsSteps.KvsConnections),
                    "--ops",
                    Text(RedisReads * ScaleOf(context)),
                ]
            );
            last.GetStream().Write("SHUTDOWN NOSAVE\r\n"u8);
            string printed = server.StandardOutput.ReadToEnd();
            server.WaitForExit();
            program.CheckEnd(server.ExitCode, errors.Result);
            return BenchContext.ParseLine(printed);
        }
        finally
        {
            if (!server.HasExited)
                server.Kill(entireProcessTree: true);
            context.Ended(server);
        }
    }

    private static TcpClient Connect(Process server, int port)
    {
        while (!server.HasExited)
        {
            try
            {
                return new TcpClient("127.0.0.1", port);
            }
            catch (SocketException)
            {
                Thread.Sleep(20);
            }
        }

        throw new BenchException($"{Redis} exited with {server.ExitCode}");
    }

    private static string Script(string name)
    {
        using var text = new StreamReader(typeof(BenchStep).Assembly.GetManifestResourceStream($"workloads/{name}")!);
        return text.ReadToEnd();
    }

    private static string[] Lua(BenchContext context, int? cacheKib, string script) =>
        [
            .. cacheKib is int cache ? [context.Server("rum-lua"), "--cache", $"{Text(cache)}K"] : (string[])["lua5.4"],
            "-e",
            $"SCALE = {Text(ScaleOf(context))}",
            "-e",
            script,
        ];

    private static string LinesIn(BenchContext context)
    {
        int keys = (1_000_000 * ScaleOf(context)) + 3;
        return context.SharedFile(
            "lines",
            Enumerable
                .Range(0, SortedLines * ScaleOf(context))
                .Select(line => string.Create(CultureInfo.InvariantCulture, $"{line * 7919L % keys} line {line}"))
        );
    }

    /// <summary>A program. Its command gets the cache in KiB, or null on local memory.</summary>
    private sealed record Job(
        string Name,
        string Program,
        Func<BenchContext, int?, string[]> Command,
        params (string Name, string Value)[] Environment
    )
    {
        public string? Missing() => OnPath(Program) ? null : $"{Program} is not installed";
    }

    /// <summary>A run's remote memory. <paramref name="At"/> begins a command that can reach the silos.</summary>
    private sealed record Remote(int CacheKib, string Machines, string ProcessIds, string KeyFile, string[] At);
}
