using System.Diagnostics;
using System.Globalization;
using Rum.Core.Council;
using Rum.Silo.Council;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>The size of an incremental snapshot, and the speed and memory of a recovery.</summary>
internal static class SnapshotSteps
{
    private const double BytesPerMib = 1 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5),
        LookEvery = TimeSpan.FromMilliseconds(5);

    public static IEnumerable<BenchStep> All() => [Step("", 2048), Step(".200m", 200)];

    private static BenchStep Step(string suffix, int mib)
    {
        string[] names =
        [
            .. ((string[])["snapshot.full", "snapshot.changed", "recovery.cat", "recovery", "recovery.memory"]).Select(
                name => name + suffix
            ),
        ];
        return new(names, FreeOnly, 1, (context, _) => names.Zip(Run(context, mib)).ToDictionary())
        {
            Of = name =>
                name == names[1] ? names[0]
                : name == names[3] ? names[2]
                : null,
            RatioOfRates = true,
        };
    }

    private static Sample[] Run(BenchContext context, int mib)
    {
        context.StopServers();
        using BenchCluster silo = BenchCluster.Start(1, "shm", null, memory: $"{mib + 256}M");
        using var events = new ClusterEvents(silo);
        Work("fill");
        Sample full = Size(events.SaveAsync("full").GetAwaiter().GetResult().Parts.Sum(static part => part.Bytes));
        Work("change");
        Sample changed = Size(events.SaveAsync("next").GetAwaiter().GetResult().Parts.Sum(static part => part.Bytes));
        silo.Kill(0);

        string[] files = Directory.GetFiles(silo.Snapshots(0));
        Evict(context, files);
        long begun = Stopwatch.GetTimestamp();
        context.RunProgram("sh", ["-c", "exec cat \"$@\" > /dev/null", "cat", .. files]);
        Sample cat = Rate(full.Mib!.Value + changed.Mib!.Value, Stopwatch.GetElapsedTime(begun));

        Evict(context, files);
        silo.Restart(0);
        CpuAccount before = CpuAccount.Now(silo.ProcessIds);
        Sample recovery = Rate(full.Mib.Value + changed.Mib.Value, RecoverAsync(silo).GetAwaiter().GetResult());
        (double steal, double foreign) = CpuAccount.Now(silo.ProcessIds).Since(before);
        Sample memory = Size(PeakBytes(silo.ProcessId(0)) - ((long)mib << 20));
        Work("check");
        return [full, changed, cat, recovery with { StealPct = steal, ForeignPct = foreign }, memory];

        void Work(string what) =>
            context.RunProgram(context.Program("saved"), [what, Text(mib)], ("RUM_MACHINES", silo.MachinesFile));
    }

    private static async Task<TimeSpan> RecoverAsync(BenchCluster silo)
    {
        long begun = 0;
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Patience; await Task.Delay(LookEvery))
        {
            // A short timeout, so that a request sent before the silo listens does not delay the start of the clock.
            using RemoteCouncil council = silo.Council(TimeSpan.FromMilliseconds(begun == 0 ? 20 : 2000));
            try
            {
                if (await council.AskAsync(new Describe(), default) is not StatusAnswer answer)
                    continue;
                bool recovered = answer.Status.Details.Recovery?.Recovered.Count > 0;
                if (recovered && begun == 0)
                    throw new BenchException("the recovery ended before the council answered");
                if (recovered)
                    return Stopwatch.GetElapsedTime(begun);
                begun = begun == 0 ? Stopwatch.GetTimestamp() : begun;
            }
            catch (CouncilUnreachableException)
            {
                // The silo is still starting.
            }
        }
        throw new BenchException($"the segment was not recovered within {Patience.TotalMinutes} minutes");
    }

    // With count=0, dd only drops the file from the page cache.
    private static void Evict(BenchContext context, string[] files)
    {
        foreach (string file in files)
            context.RunProgram("dd", [$"if={file}", "iflag=nocache", "count=0", "status=none"]);
    }

    private static long PeakBytes(int process) =>
        long.Parse(
            File.ReadLines($"/proc/{process}/status")
                .Single(static line => line.StartsWith("VmHWM:", StringComparison.Ordinal))[6..^2],
            CultureInfo.InvariantCulture
        ) << 10;

    private static Sample Size(long bytes) => new() { Mib = bytes / BytesPerMib };

    private static Sample Rate(double mib, TimeSpan time) =>
        new(time.TotalMicroseconds, 0, mib / time.TotalSeconds, 0, 0);
}
