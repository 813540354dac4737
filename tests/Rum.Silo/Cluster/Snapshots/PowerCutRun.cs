using Rum.Cluster.Tests.Processes;
using Rum.Core;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>A segment came back older than <c>rum status</c> had promised, or not at all.</summary>
internal sealed class DataLostException(string message) : Exception(message);

/// <summary>
/// Rounds of power cuts under writers. After each, every segment must be from one moment, no older than the snapshot
/// that <c>rum status</c> named before the cut. If the status called the loss survivable, nothing may go back.
/// </summary>
internal sealed class PowerCutRun(PoweredCluster silos, string program, Random random, Action<string> say)
{
    private readonly Moments _moments = new(program, silos.Cluster);

    // The step that each segment has in a complete snapshot, at least.
    private readonly SortedDictionary<string, long> _saved = [];

    public int Cuts { get; private set; }

    public int ClaimsKept { get; private set; }

    public int RollBacks { get; private set; }

    public async Task RoundAsync(int victims)
    {
        await ChooseSegmentsAsync();
        Dictionary<string, NativeProgram> writers = _saved.Keys.ToDictionary(
            name => name,
            name => _moments.Start("write", name)
        );
        try
        {
            foreach (NativeProgram writer in writers.Values)
                await writer.WaitForAsync("step");
            await SnapshotAfterNowAsync();
            await FailLinkAsync();
            await Task.Delay(random.Next(1500));
            ClusterReport claim = await silos.HealedAsync();
            int[] cut = [.. Enumerable.Range(0, PoweredCluster.Silos).OrderBy(_ => random.Next()).Take(victims)];
            string losses = claim.Survivable.Split(" (")[0];
            bool survivable =
                cut is [int victim]
                && (
                    losses == "the loss of any one silo"
                    || losses.Split(' ').Contains(silos.Cluster.Address(victim).ToString())
                );
            await CutAsync(cut, $"; status: survives {losses.Split(": ")[0]}");
            if (survivable)
                await CheckSurvivalAsync(writers, claim);
            else
                await CheckRecoveryAsync(writers, claim, cut);
        }
        finally
        {
            foreach (NativeProgram writer in writers.Values)
                writer.Dispose();
        }
    }

    // While a segment with one copy exists, no loss is survivable.
    private async Task ChooseSegmentsAsync()
    {
        if (_saved.TryAdd("two copies", Moments.First))
            await _moments.CreateAsync("two copies", copies: 2);
        if (_saved.ContainsKey("one copy") && random.Next(2) == 0)
        {
            // Opening it for writing waits for the lease of a killed writer.
            await _moments.WriteAsync("one copy", 1);
            await _moments.RumAsync(0, "segment", "delete", "one copy");
            _saved.Remove("one copy");
        }
        else if (random.Next(3) == 0 && _saved.TryAdd("one copy", Moments.First))
            await _moments.CreateAsync("one copy", copies: 1);
    }

    private Task SnapshotAfterNowAsync()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return Eventually.Async(
            async () => (await silos.StatusAsync())?.Recovery?.PowerCutTimeMs > now,
            "a new snapshot"
        );
    }

    private async Task FailLinkAsync()
    {
        if (!OwnNetwork.Inside || random.Next(3) > 0)
            return;
        (int silo, int ms, bool deaf) = (
            random.Next(PoweredCluster.Silos),
            random.Next(100, 3000),
            random.Next(2) == 0
        );
        say($"silo {silo} cannot {(deaf ? "receive" : "send")} for {ms} ms");
        OwnNetwork.Nft(
            $"add rule {OwnNetwork.Chain} udp {(deaf ? "dport" : "sport")} {silos.Cluster.Address(silo).Port} drop"
        );
        await Task.Delay(ms);
        OwnNetwork.Mend();
    }

    private Task CutAsync(int[] victims, string remark)
    {
        Cuts++;
        say($"power cut of silo {string.Join(", ", victims)}{remark}");
        return silos.CutPowerAsync(victims);
    }

    private async Task CheckSurvivalAsync(Dictionary<string, NativeProgram> writers, ClusterReport claim)
    {
        ClusterReport after = await silos.HealedAsync();
        Assert.Equal(claim.Recovery!.RecoveredCount, after.Recovery!.RecoveredCount);
        foreach ((string name, NativeProgram writer) in writers)
        {
            Assert.True(await writer.EndAsync() == 0, writer.Output);
            Assert.Equal(Moments.Steps(writer)[^1].Step, await _moments.VerifyAsync(name));
        }
        ClaimsKept++;
    }

    private async Task CheckRecoveryAsync(Dictionary<string, NativeProgram> writers, ClusterReport claim, int[] cut)
    {
        foreach ((string name, NativeProgram writer) in writers)
        {
            await writer.KillAsync();
            _saved[name] = Moments.Steps(writer).Last(step => step.TimeMs < claim.Recovery!.PowerCutTimeMs).Step;
        }
        while (random.Next(3) == 0)
        {
            await DuringRecoveryAsync(claim);
            await CutAsync(cut, " again");
        }
        RecoveryReport recovery = (await silos.HealedAsync()).Recovery!;
        if (recovery.LostCounts["waits_for_operator"] > 0 && cut.Length < PoweredCluster.Silos)
        {
            RollBacks++;
            await _moments.RumAsync(0, "snapshot", "recover");
            recovery = (await silos.HealedAsync()).Recovery!;
        }
        foreach ((string name, long saved) in _saved)
        {
            if (recovery.Lost.FirstOrDefault(it => it.Key == SegmentKey.FromName(name).ToString()) is { } lost)
                throw new DataLostException($"segment '{name}' did not come back: {lost.State} {lost.Detail}");
            long moment = await _moments.VerifyAsync(name);
            if (moment < saved)
                throw new DataLostException($"segment '{name}' is at step {moment}, but step {saved} was saved");
            say($"segment '{name}' is at step {moment}; step {saved} was saved");
        }
    }

    // Returns while the recovery runs, or just after it; a cut that lost nothing has none.
    private async Task DuringRecoveryAsync(ClusterReport claim)
    {
        long giveUp = Environment.TickCount64 + random.Next(500, 6000);
        await Eventually.Async(
            async () =>
                Environment.TickCount64 > giveUp
                || (await silos.StatusAsync())?.Recovery is { } now
                    && (now.Percent is not null || now.RecoveredCount > claim.Recovery!.RecoveredCount),
            "the recovery has begun"
        );
    }
}
