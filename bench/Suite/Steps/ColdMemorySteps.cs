using System.Diagnostics;

namespace Rum.Bench;

/// <summary>redis-server with 1 GiB, a tenth of it in use: under <c>--max-stall 2%</c>, and without RUM.</summary>
internal static class ColdMemorySteps
{
    private const string Local = "cold.redis.local",
        Remote = "cold.redis.rum",
        Memory = ".memory";
    private const int Laps = 15;

    // At most one percent of the memory leaves each second.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(120);

    public static BenchStep Step() =>
        new([Local, Remote, Local + Memory, Remote + Memory], StepTools.FreeOnly, 1, Measure)
        {
            Of = static name => name == Remote ? Local : null,
            RatioOfRates = true,
            Missing = static () =>
                StepTools.OnPath("redis-server")
                    ? null
                    : "redis-server is not installed (apt-get install redis-server)",
        };

    private static Dictionary<string, Sample> Measure(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo.sealed.large", layout);
        string[] run =
        [
            .. (string[])[$"RUM_MACHINES={silo.MachinesFile}", $"RUM_KEY_FILE={silo.KeyFile}", "RUM_TRANSPORT=udp"],
            .. (string[])[context.Server("rum"), "run", "--require", "--max-stall", "2%", "--"],
        ];
        using ColdRedis local = new(context, []),
            remote = new(context, run);
        local.Fill();
        remote.Fill();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Settling; )
            remote.Read();
        (Sample Local, Sample Remote)[] laps =
        [
            .. Enumerable.Range(0, Laps).Select(_ => (local.Read(), remote.Read())),
        ];
        return new()
        {
            [Local] = Sample.OfLaps([.. laps.Select(static lap => lap.Local)]),
            [Remote] = Sample.OfLaps([.. laps.Select(static lap => lap.Remote)]),
            [Local + Memory] = new() { Mib = local.ResidentMib },
            [Remote + Memory] = new() { Mib = remote.ResidentMib },
        };
    }
}
