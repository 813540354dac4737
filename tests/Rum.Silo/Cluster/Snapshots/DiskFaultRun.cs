using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>
/// Faults of disks and machines in a real cluster with two copies. After each, all snapshots must verify again, and a
/// power cut must return to exactly the last one.
/// </summary>
internal sealed class DiskFaultRun(int silos, Random random) : IDisposable
{
    private const string Segment = "orders";

    private readonly TemporaryDirectory _directory = new();
    private readonly TestCluster _cluster = new(silos, "--snapshot-on-stop", "--suspect", "3s")
    {
        Seats = true,
        Memory = "512M",
        CouncilMemory = "512M",
    };
    private readonly List<int> _members = [.. Enumerable.Range(0, silos)];
    private Moments _moments = null!;
    private long _written = Moments.First,
        _saved;

    public async Task StartAsync()
    {
        _moments = new Moments(NativeProgram.CompileOwn("moments", _directory), _cluster);
        await _cluster.StartAllAsync();
        await HealedAsync();
        await _moments.CreateAsync(Segment, copies: 2);
        await SnapshotAsync();
    }

    /// <summary>Applies a fault to a silo that has a part of the last snapshot, and waits for the repair.</summary>
    public async Task RoundAsync(Func<int, Task> fault)
    {
        await SnapshotAsync();
        SnapshotPartReport[] parts = [.. (await HealedAsync()).LastSnapshot!.Parts];
        string name = parts[random.Next(parts.Length)].Name;
        await fault(_members.Single(it => NameOf(it) == name));
        await HealedAsync();
        string said = "";
        await Eventually.Async(
            async () =>
            {
                CommandResult verify = await _cluster.RumAsync("snapshot", "verify");
                said = verify.Said;
                return verify.Exit == 0;
            },
            "all snapshots are repaired",
            () => said
        );
    }

    public async Task CutPowerAsync()
    {
        await RestartAllAsync();
        await HealedAsync();
        Assert.Equal(_written = _saved, await _moments.VerifyAsync(Segment));
    }

    public async Task DamageAsync(int silo)
    {
        foreach (FileInfo file in new DirectoryInfo(SnapshotsOf(silo)).GetFiles("*.rumsnap"))
        {
            DateTime date = file.LastWriteTimeUtc;
            using (FileStream stream = file.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
                RandomAccess.Write(stream.SafeFileHandle, "damaged"u8, 2 * Layout.PageSize);
            file.LastWriteTimeUtc = date;
        }
        // The silo may find the damage first, so either exit code is right.
        await _cluster.RumAsync("snapshot", "verify");
        await _cluster.Silo(silo).SaysAsync("from other silos");
    }

    public async Task FailDiskAsync(int silo)
    {
        Directory.Move(SnapshotsOf(silo), _directory.File($"failed-{_written}"));
        await File.WriteAllTextAsync(SnapshotsOf(silo), "");
        await SnapshotAsync();
        await UntilAsync(
            it => Problems.Of(it).Any(text => text.Contains($"{NameOf(silo)} cannot save")),
            "the disk is reported"
        );
        File.Delete(SnapshotsOf(silo));
    }

    public async Task ReplaceAsync(int silo)
    {
        await _cluster.Silo(silo).KillAsync();
        Directory.Delete(_cluster.DataOf(silo), recursive: true);
        Directory.CreateDirectory(_cluster.DataOf(silo));
        _cluster.Start(silo);
    }

    public async Task DrainAsync(int silo)
    {
        await _moments.RumAsync(0, "silo", "drain", NameOf(silo));
        await _cluster.Silo(silo).ExitAsync();
        _members.Remove(silo);
    }

    public async Task NeverReturnAsync(int silo)
    {
        await RestartAllAsync(dead: silo);
        string advice = $"run: rum silo remove {NameOf(silo)} --accept-loss";
        await UntilAsync(
            it =>
                it.Silos.Any(one => one.Name == NameOf(silo) && one.State == "silent")
                && Problems.Of(it).Any(text => text.EndsWith(advice, StringComparison.Ordinal)),
            "the command is printed"
        );
        await _moments.RumAsync(0, advice.Split(' ')[2..]);
        await HealedAsync();
        Assert.Equal(_written = _saved, await _moments.VerifyAsync(Segment));
    }

    public async Task StopAllAsync(int first)
    {
        foreach (int silo in _members.OrderBy(it => it == first ? -1 : random.Next()))
            await _cluster.Silo(silo).StopAsync();
        _members.ForEach(silo => _cluster.Start(silo));
        await HealedAsync();
        Assert.Equal(_saved = _written, await _moments.VerifyAsync(Segment));

        // Those taken after others had stopped have one copy for five minutes, so the next fault may destroy them.
        await SnapshotAsync();
        IReadOnlyList<SnapshotReport> all = await _cluster.AskAsync(
            ReportJson.Default.IReadOnlyListSnapshotReport,
            "snapshot",
            "list"
        );
        foreach (SnapshotReport old in all.Where(static it => it.Name.StartsWith("stop-", StringComparison.Ordinal)))
            await _moments.RumAsync(0, "snapshot", "delete", old.Name);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _directory.Dispose();
    }

    // Memory is always ahead of the snapshot, so that a repair from memory would show.
    private async Task SnapshotAsync()
    {
        await _moments.RumAsync(0, "snapshot", "create");
        await _moments.WriteAsync(Segment, 10);
        (_saved, _written) = (_written, _written + 10);
    }

    private async Task RestartAllAsync(int dead = -1)
    {
        await Task.WhenAll(_members.Select(silo => _cluster.Silo(silo).KillAsync()));
        _members.Remove(dead);
        _members.ForEach(silo => _cluster.Start(silo));
    }

    private async Task<ClusterReport> HealedAsync()
    {
        foreach (int silo in _members)
            await _cluster.ReadyAsync(silo);
        return await UntilAsync(
            it =>
                it is { Shards.Learning: 0, Recovery: { Lost: [], SnapshotProblems: [] } }
                && it.Silos.Count(static silo => silo.State == "up") == _members.Count
                && it.Council.Count(static seat => seat is { Role: not "candidate", AnsweredMs: < 1000 })
                    >= Math.Min(_members.Count, 3),
            "the cluster has healed"
        );
    }

    private async Task<ClusterReport> UntilAsync(Func<ClusterReport, bool> condition, string what)
    {
        using RemoteCouncil council = _cluster.Council();
        ClusterReport? last = null;
        await Eventually.Async(
            async () =>
                await council.AskAsync(new Describe(), default) is StatusAnswer answer
                && condition(last = ReportMapper.Report(answer.Status)),
            what,
            () =>
                string.Join(
                    '\n',
                    [.. last is null ? [] : Problems.Of(last), .. _members.Select(it => _cluster.Silo(it).Errors)]
                )
        );
        return last!;
    }

    private string NameOf(int silo) => _cluster.Address(silo).ToString();

    private string SnapshotsOf(int silo) => Path.Combine(_cluster.DataOf(silo), "snapshots");
}
