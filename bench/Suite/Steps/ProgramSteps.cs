using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Programs of the system on remote memory, as <c>rum run</c> and <c>rum-lua</c> have them, by turns with the same on
/// local memory. What is measured is their processor time.
/// </summary>
internal static class ProgramSteps
{
    private const string OfPrograms = "programs.",
        AllLocal = ".local",
        Redis = "redis-server";

    private const int RedisKeys = 16_000,
        RedisBytes = 1000,
        RedisReads = 60_000,
        SortedLines = 150_000;

    private const string Rows = """
        CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT, c INT);
        INSERT INTO t SELECT value, hex(value * 7919 % 100003) || 'some words', value * 7919 % 100003 FROM generate_series(1, 100000);
        CREATE INDEX i ON t(c);
        SELECT count(*), sum(c), max(b) FROM t WHERE c BETWEEN 100 AND 50000;
        SELECT b, a FROM t ORDER BY b, a LIMIT 5;
        """;

    private const string Trees = """
        local function tree(depth, value)
            if depth == 0 then return { value } end
            return { value, tree(depth - 1, 2 * value), tree(depth - 1, 2 * value + 1) }
        end
        local function sum(node) return node[2] and node[1] + sum(node[2]) + sum(node[3]) or node[1] end
        local kept, total = tree(15, 1), 0
        for i = 1, 40 do total = total + sum(tree(10, i)) end
        print(total + sum(kept) + sum(kept))
        """;

    private const string Texts = """
        local texts, seed, sum = {}, 42, 0
        local function random(n)
            seed = seed * 16807 % 2147483647
            return seed % n + 1
        end
        for i = 1, 20000 do texts[i] = ("line %d of %d, "):format(i, random(1000)):rep(10 + random(20)) end
        for _ = 1, 50000 do sum = sum + #texts[math.min(random(20000), random(20000), random(20000))]:match("of (%d+)") end
        table.sort(texts)
        print(sum, texts[1], texts[#texts])
        """;

    private static readonly (string Name, int Percent)[] ProgramShares = [(".50", 50), (".25", 25)];

    public static IEnumerable<BenchStep> All() =>
        [
            OfProgram("sqlite3", "sqlite3", static (_, _) => ["sqlite3", ":memory:", Rows], ("RUM_RUN_AT_LEAST", "2K")),
            OfProgram(
                "sort",
                "sort",
                static (context, _) => ["sort", "--parallel=1", "-S", "1G", LinesIn(context)],
                ("LC_ALL", "C")
            ),
            OfProgram("lua.trees", "lua5.4", static (context, cache) => Lua(context, cache, Trees)),
            OfProgram("lua.strings", "lua5.4", static (context, cache) => Lua(context, cache, Texts)),
            OfProgram(
                "redis.zipf",
                Redis,
                static (_, _) => [Redis, "--bind", "127.0.0.1", "--save", "", "--port"],
                ("RUM_RUN_MMAP", "on")
            ),
        ];

    private static BenchStep OfProgram(
        string name,
        string program,
        Func<BenchContext, int?, string[]> command,
        params (string Name, string Value)[] environment
    )
    {
        string local = OfPrograms + name + AllLocal;
        return new(
            [local, .. ProgramShares.Select(share => OfPrograms + name + share.Name)],
            FreeOnly,
            1,
            (context, layout) => RunByTurns(context, layout, OfPrograms + name, command, environment)
        )
        {
            Of = figure => figure == local ? null : local,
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
        var laps = turns.ToDictionary(turn => turn.Name, static _ => new List<Sample>());
        for (int lap = 0; lap < (context.Quick ? 1 : 3); lap++)
        {
            foreach ((string share, int? cache) in turns)
                laps[share]
                    .Add(BenchContext.ToSample(Timed(context, silo, command(context, cache), cache, environment)));
        }

        return laps.ToDictionary(turn => name + turn.Key, static turn => Sample.OfLaps(turn.Value));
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
                    Text(RedisKeys),
                    "--bytes",
                    Text(RedisBytes),
                    "--pattern",
                    "zipf",
                    "--connections",
                    Text(KvsSteps.KvsConnections),
                    "--ops",
                    Text(RedisReads),
                ]
            );
            last.GetStream().Write("SHUTDOWN NOSAVE\r\n"u8);
            string printed = server.StandardOutput.ReadToEnd();
            server.WaitForExit();
            return server.ExitCode == 0
                ? BenchContext.ParseLine(printed)
                : throw new BenchException($"{Redis} ended: {errors.Result.Trim()}");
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

        throw new BenchException($"{Redis} ended with {server.ExitCode}");
    }

    // Small blocks have as much local memory as the cache (docs/PROGRAMS.md).
    private static string[] Lua(BenchContext context, int? cacheKib, string script) =>
        cacheKib is int cache
            ? [context.Server("rum-lua"), "--cache", $"{Text(cache / 2)}K", "-e", script]
            : ["lua5.4", "-e", script];

    private static string LinesIn(BenchContext context)
    {
        string file = Path.Combine(context.NewDirectory(), "lines");
        File.WriteAllLines(
            file,
            Enumerable
                .Range(0, SortedLines)
                .Select(static line =>
                    string.Create(CultureInfo.InvariantCulture, $"{line * 7919L % 1_000_003} line {line}")
                )
        );
        return file;
    }
}
