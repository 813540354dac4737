using System.Diagnostics;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// The pages that a silo's engines encrypt and send over UDP. The requests are queued in their sockets while they
/// pause, and nobody reads the replies, so the load takes no CPU. The time is the process's CPU time for a page.
/// </summary>
internal static class EngineSteps
{
    private const int PagesEach = 2048,
        RequestsMax = 2048;

    private static readonly (string Name, int Engines)[] s_sizes =
    [
        ("engines.one", 1),
        ("engines.two", 2),
        ("engines.sixteen", 16),
    ];

    public static BenchStep Step() =>
        new([.. s_sizes.Select(static one => one.Name)], FreeOnly, 1, static (context, _) =>
            Measure(context.Quick ? 3 : 9)
        )
        {
            Of = static name => name == s_sizes[0].Name ? null : s_sizes[0].Name,
            RatioOfRates = true,
        };

    private static Dictionary<string, Sample> Measure(int laps)
    {
        string folder = Directory.CreateTempSubdirectory("rum-bench-").FullName;
        ClusterKeys.Create(Path.Combine(folder, "key"));
        var keys = ClusterKeys.Read(Path.Combine(folder, "key"));
        Directory.Delete(folder, recursive: true);
        EngineRig[] rigs = [.. s_sizes.Select(one => Filled(new EngineRig(one.Engines, keys)))];
        Sample[][] taken = [.. Enumerable.Range(0, laps).Select(_ => Array.ConvertAll(rigs, Lap))];
        Array.ForEach(rigs, static rig => rig.Dispose());
        return s_sizes
            .Index()
            .ToDictionary(static one => one.Item.Name, one => Sample.OfLaps([.. taken.Select(lap => lap[one.Index])]));
    }

    private static EngineRig Filled(EngineRig rig)
    {
        for (int first = 0; first < PagesEach; first += EngineRig.Run)
        {
            for (int shard = 0; shard < EngineRig.Shards; shard++)
                rig.Write(shard, first, (byte)(shard + 1));
        }
        return rig.ReadAll(0) ? rig : throw new BenchException("the engines returned wrong pages");
    }

    private static Sample Lap(EngineRig rig)
    {
        // The kernel counts about a kilobyte for each datagram.
        int requests = Math.Min(RequestsMax, rig.ReceiveBufferBytes / 2048);
        long pages = (long)requests * EngineRig.Run,
            goal = rig.Server.Counters.PagesRead + pages;
        using var paused = new CountdownEvent(rig.Server.Engines.Count);
        using var go = new ManualResetEventSlim();
        Task resumed = rig.Server.RunOnAllAsync(_ => paused.Signal() | go.Wait(Timeout.Infinite));
        paused.Wait();
        Queue(rig, requests);
        (long begun, TimeSpan cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        go.Set();
        while (rig.Server.Counters.PagesRead < goal)
        {
            if (Stopwatch.GetElapsedTime(begun) > TimeSpan.FromSeconds(30))
                throw new BenchException("the kernel dropped requests; raise net.core.rmem_max");
            Thread.Sleep(1);
        }
        double seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds,
            each = (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / pages;
        resumed.Wait();
        return new Sample(each, each, pages / seconds, 0, 0);
    }

    private static unsafe void Queue(EngineRig rig, int requests)
    {
        using var link = new FrameLink(rig.ClientDriver);
        for (int i = 0; i < requests; i++)
        {
            int shard = i % EngineRig.Shards;
            while (!link.MakeRoom(1)) { }
            FrameHeader* read = link.Begin(FrameType.Read);
            (read->Generation, read->Epoch, read->Incarnation) = (
                rig.View.FrameGeneration,
                1,
                rig.Server.Incarnation.Value
            );
            (read->Segment, read->Shard) = (EngineRig.SegmentOf(shard).Segment.Value, (ushort)shard);
            (read->Page, read->Count) = ((ulong)(i / EngineRig.Shards * EngineRig.Run % PagesEach), EngineRig.Run);
            int engine = EnginePlace.OwnerOf(shard, rig.Server.Engines.Count);
            link.Add(UdpPeer.From(rig.Address) with { Engine = engine }, null);
        }
        while (!link.Flush()) { }
    }
}
