using System.Diagnostics;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Bench;

/// <summary>
/// Named allocations by clients that each wait for their answer: what a council of so many silos, as processes of their
/// own, decides in a second.
/// </summary>
internal static class CouncilBench
{
    private const int Clients = 24;

    /// <summary>One run. The silos and their directories are gone when it ends.</summary>
    public static async Task<Sample> RunAsync(int silos, TimeSpan duration)
    {
        using BenchCluster cluster = BenchCluster.Start(silos, "udp", null, council: true, memory: "1G");
        CpuAccount before = CpuAccount.Now(cluster.ProcessIds);
        List<double>[] times = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(client => Task.Run(() => AllocateAsync(cluster, client, duration)))
        );
        (double steal, double foreign) = CpuAccount.Now(cluster.ProcessIds).Since(before);
        double[] all = [.. times.SelectMany(one => one).Order()];
        if (all.Length == 0)
            throw new BenchException("no allocation was answered");
        return new Sample(
            all[all.Length / 2],
            all[all.Length * 99 / 100],
            all.Length / duration.TotalSeconds,
            steal,
            foreign
        );
    }

    private static async Task<List<double>> AllocateAsync(BenchCluster cluster, int client, TimeSpan duration)
    {
        using RemoteCouncil council = cluster.Council(TimeSpan.FromSeconds(10));
        var opened = (SessionResult)
            await DecideAsync(
                council,
                default,
                new OpenSession(UInt128.CreateTruncating(Random.Shared.NextInt64()) + 1, "", "rum-bench", 600_000)
            );
        var times = new List<double>();
        var run = Stopwatch.StartNew();
        for (uint n = 1; run.Elapsed < duration; n++)
        {
            var one = Stopwatch.StartNew();
            await DecideAsync(
                council,
                new RequestId(opened.Session, 0, n),
                new Allocate(
                    opened.Session,
                    SegmentKey.FromName($"{client} {n}").Value,
                    Layout.PageSize,
                    1,
                    SegmentFlags.None,
                    default
                )
            );
            times.Add(one.Elapsed.TotalMicroseconds);
        }
        return times;
    }

    private static async Task<Result> DecideAsync(RemoteCouncil council, RequestId id, Command command)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(id, command), default);
        return answer is CommandAnswer { Result: { Error: RumError.None } result }
            ? result
            : throw new BenchException($"the council refused: {answer}");
    }
}
