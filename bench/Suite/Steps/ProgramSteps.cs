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

    public static IEnumerable<BenchStep> All() =>
        [
            OfProgram(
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
            OfProgram(
                "sort",
                "sort",
                static (context, _) => ["sort", "--parallel=1", "-S", "256M", LinesIn(context)],
                ("LC_ALL", "C")
            ),
            OfProgram("lua.trees", "lua5.4", static (context, cache) => Lua(context, cache, Script("trees.lua"))),
            OfProgram("lua.strings", "lua5.4", static (context, cache) => Lua(context, cache, Script("strings.lua"))),
            OfProgram(
                "redis.zipf",
                Redis,
                static (_, _) => [Redis, "--bind", "127.0.0.1", "--save", "", "--port"],
                ("RUM_RUN_MMAP", "on")
            ),
        ];

    /// <summary>
    /// At scale 1 RUM's start weighs against a program, and code and libraries, which count as its memory, for it.
    /// </summary>
    private static int ScaleOf(BenchContext context) => context.Quick ? 1 : 10;

    private static BenchStep OfProgram(
        string name,
        string program,
        Func<BenchContext, int?, string[]> command,
        params (string Name, string Value)[] environment
    )
    {
        string local = OfPrograms + name + AllLocal;
        string[] elapsed = [local, .. ProgramShares.Select(share => OfPrograms + name + share.Name)];
        return new([.. elapsed, .. elapsed.Select(static figure => figure + Cpu)], FreeOnly, 1, (context, layout) =>
            RunByTurns(context, layout, OfPrograms + name, command, environment)
        )
        {
            Of = figure =>
                figure.StartsWith(local, StringComparison.Ordinal) ? null
                : elapsed.Contains(figure) ? local
                : local + Cpu,
            RatioOfRates = true,
            Missing = () => !OnPath(program) ? $"{program} is not installed" : null,
        };
    }

    // How much memory it needs says its first run on local memory, which warms up.
    private static Dictionary<string, Sample> RunByTurns(
        BenchContext context,
        BenchLayout layout,
        string name,
        Func<BenchContext, int?, string[]> command,
        (string, string)[] environment
    )
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "1G");
        int kib = Timed(context, silo, command(context, null), null, environment).GetProperty("memory_kib").GetInt32();
        (string Name, int? Cache)[] turns =
        [
            (AllLocal, null),
            .. ProgramShares.Select(share => (share.Name, (int?)(kib * share.Percent / 100))),
        ];
        // A new silo hasn't touched its memory yet, nor compiled its code.
        Timed(context, silo, command(context, turns[1].Cache), turns[1].Cache, environment);
        var figures = new Dictionary<string, Sample>();
        foreach ((string share, int? cache) in turns)
        {
            JsonElement printed = Timed(context, silo, command(context, cache), cache, environment);
            Sample elapsed = BenchContext.ToSample(printed);
            double cpuUs = printed.GetProperty("cpu_us").GetDouble();
            // As a lap, so that it is compared with the run beside it.
            figures[name + share] = Sample.OfLaps([elapsed]);
            figures[name + share + Cpu] = Sample.OfLaps([elapsed with { P50Us = cpuUs, OpsPerSecond = 1e6 / cpuUs }]);
        }

        return figures;
    }

    private static JsonElement Timed(
        BenchContext context,
        BenchCluster silo,
        string[] command,
        int? cacheKib,
        (string Name, string Value)[] environment
    )
    {
        IEnumerable<(string Name, string Value)> variables = environment;
        if (cacheKib is int cache)
        {
            variables = [.. variables, ("RUM_MACHINES", silo.MachinesFile), ("RUM_CACHE", $"{Text(cache)}K")];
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
            context.Program("timed"),
            "--peers",
            silo.ProcessIds,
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
        using var text = new StreamReader(typeof(BenchStep).Assembly.GetManifestResourceStream(name)!);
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
}
