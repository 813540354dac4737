using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>Three silos that take a snapshot every second, each on a disk that can lose power.</summary>
internal sealed class PoweredCluster : IDisposable
{
    public const int Silos = 3;

    private readonly TemporaryDirectory _directory = new();
    private readonly List<LoopDisk> _disks = [];

    public TestCluster Cluster { get; } =
        new(Silos, "--snapshot-every", "1s", "--snapshot-keep", "2", "--lease", "3s")
        {
            Seats = true,
            Memory = "512M",
            CouncilMemory = "512M",
        };

    public string Logs => string.Join("\n---\n", Enumerable.Range(0, Silos).Select(silo => Cluster.Silo(silo).Errors));

    public async Task StartAsync()
    {
        for (int silo = 0; silo < Silos; silo++)
        {
            _disks.Add(new LoopDisk(_directory.File($"disk-{silo}")));
            string data = Directory.CreateDirectory(Path.Combine(_disks[silo].Path, "data")).FullName;
            Directory.CreateSymbolicLink(Cluster.DataOf(silo), data);
        }
        Assert.Equal(0, (await RumProcess.RunAsync("cluster", "init", "--data", Cluster.Data)).Exit);
        await Cluster.StartAllAsync();
        await HealedAsync();
    }

    /// <summary>The silos and their disks stop at once, and start again. It does not wait for them.</summary>
    public async Task CutPowerAsync(int[] silos)
    {
        foreach (int silo in silos)
            _ = Cluster.Silo(silo).Stall();
        foreach (int silo in silos)
            _disks[silo].LosePower();
        foreach (int silo in silos)
        {
            await Cluster.Silo(silo).KillAsync();
            _disks[silo].PowerOn();
        }
        foreach (int silo in silos)
            Cluster.Start(silo);
    }

    /// <summary>Waits until all silos are up and vote, and no recovery or re-replication runs.</summary>
    public async Task<ClusterReport> HealedAsync()
    {
        for (int silo = 0; silo < Silos; silo++)
            await Cluster.ReadyAsync(silo);
        ClusterReport? last = null;
        await Eventually.Async(
            async () =>
                (last = await StatusAsync()) is { Shards.Learning: 0, Recovery: { Percent: null } recovery }
                && recovery.LostCounts["recovering"] + recovery.LostCounts["waits_for_silo"] == 0
                && last.Silos.Count(static silo => silo.State == "up") == Silos
                && last.Council.Count(static seat => seat is { Role: not "candidate", AnsweredMs: < 1000 }) == Silos,
            "all silos are up, and nothing is being recovered",
            () => $"{last} {string.Join(", ", last?.Recovery?.Lost ?? [])}"
        );
        return last!;
    }

    /// <summary>Null between two leaders.</summary>
    public async Task<ClusterReport?> StatusAsync()
    {
        using RemoteCouncil council = Cluster.Council();
        return await council.AskAsync(new Describe(), default) is StatusAnswer answer
            ? ReportMapper.Report(answer.Status)
            : null;
    }

    public void Dispose()
    {
        Cluster.Dispose();
        _disks.ForEach(static disk => disk.Dispose());
        _directory.Dispose();
    }
}
