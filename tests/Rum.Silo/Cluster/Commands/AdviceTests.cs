using System.Text.RegularExpressions;
using Rum.Cluster.Tests.Programs;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Commands;

/// <summary>Runs each command that the status, the doctor and the dashboards advise, as it is printed.</summary>
public sealed class AdviceTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Export => _directory.File("backup.rumsnap");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_dashboards_find_commands_with_the_same_pattern()
    {
        string script = File.ReadAllText(Path.Combine(Repository.Root, "Rum.Silo", "Http", "Page", "health.js"));
        Assert.Equal(
            Advice.Pattern,
            string.Concat(Regex.Matches(script, "String.raw`(.*)`").Select(it => it.Groups[1]))
        );
    }

    [Theory]
    [InlineData("s1.example:7400", "rum silo wait s1.example:7400")]
    [InlineData("a b; reboot", "rum silo wait 3")]
    [InlineData("--help", "rum silo wait 3")]
    public void A_name_that_a_shell_would_interpret_is_replaced_by_its_number(string name, string command) =>
        Assert.Equal(command, Advice.AwaitStop(name, 3));

    [Fact]
    public async Task The_advice_for_lost_data_changes_only_what_is_damaged()
    {
        using var cluster = new TestCluster(2, "--plane", "static") { Seats = true };
        await cluster.StartAllAsync();
        string stays = $"{cluster.Address(0)}",
            fails = $"{cluster.Address(1)}";
        await Holder.RunAsync(cluster, $"create whole 1 1 {stays}", $"create saved 1 2 {fails}");
        (await cluster.RumAsync("snapshot", "create", "backup")).Succeeded();
        (await cluster.RumAsync("snapshot", "export", Export)).Succeeded();
        (await cluster.RumAsync("snapshot", "delete", "backup")).Succeeded();
        await Holder.RunAsync(cluster, "write whole", "fill whole 0 3", $"create unsaved 1 4 {fails}");
        using Holder unhurt = new(cluster),
            hurt = new(cluster);
        await unhurt.DoAsync($"alloc heap 8 5 {stays}");
        await hurt.DoAsync($"alloc heap 8 6 {fails}");
        await cluster.RestartAsync(1);

        await FollowAsync(cluster, Advice.CloseDamaged);
        await FollowAsync(cluster, Advice.ImportDamaged);
        await FollowAsync(cluster, Advice.DeleteDamaged);

        await unhurt.DoAsync("check heap 0 5", "read whole", "check whole 0 3", "read saved", "check saved 0 2");
        Assert.StartsWith("failed", await unhurt.AskAsync("read unsaved"), StringComparison.Ordinal);
        Assert.Equal(1, (await cluster.StatusAsync()).Sessions);
        await Eventually.Async(async () => (await cluster.RumAsync("status")).Exit == 0, "the cluster is healthy");
    }

    [Fact]
    public async Task The_advice_for_snapshots_recovers_only_lost_segments()
    {
        using var cluster = new TestCluster(2, "--plane", "static", "--snapshot-recovery", "off") { Seats = true };
        await cluster.StartAllAsync();
        string fails = $"{cluster.Address(1)}";
        await Holder.RunAsync(cluster, $"create whole 1 1 {cluster.Address(0)}", $"create lost 1 2 {fails}");
        await RunAsync(cluster, Advice.CreateSnapshot);
        await RunAsync(cluster, Advice.ListSnapshots);
        await Holder.RunAsync(cluster, "write whole", "fill whole 0 3");

        await cluster.RestartAsync(1);
        await FollowAsync(cluster, Advice.RecoverWaiting);
        await cluster.RestartAsync(1);
        await AdvisesAsync(cluster, Advice.RecoverWaiting);
        await RunAsync(cluster, Advice.Recover((await cluster.StatusAsync()).Recovery!.Lost.Select(it => it.Id)));

        await Holder.RunAsync(cluster, "read whole", "check whole 0 3", "read lost", "check lost 0 2");
    }

    [Fact]
    public async Task The_advice_for_silos_and_keys_has_its_effect()
    {
        string root = _directory.File("root.key");
        (await WarmRum.RunAsync("key", "init", root)).Succeeded();
        using var cluster = new TestCluster(3, "--plane", "static", "--security", "accept") { KeyFile = root };
        await cluster.StartAllAsync();
        SiloReport silo = await LastAsync();

        await RunAsync(cluster, Advice.ListSessions);
        (await cluster.RumAsync("silo", "resize", silo.Name, "0")).Succeeded();
        await RunAsync(cluster, Advice.LiftLimit(silo.Name, silo.Id));
        Assert.Equal(silo.CapacityBytes, (await LastAsync()).OfferedBytes);
        await RunAsync(cluster, Advice.RequireKeys);
        await Eventually.Async(async () => (await LastAsync()).Security == "require", "keys are required");
        await RunAsync(cluster, Advice.Status);

        SiloReport empty = (await cluster.StatusAsync()).Silos.Single(it => it.Endpoint == $"{cluster.Address(1)}");
        await RunAsync(cluster, Advice.AwaitStop(empty.Name, empty.Id));
        await Holder.RunAsync(cluster, $"create pinned 1 1 {cluster.Address(2)}");
        (await cluster.RumAsync("silo", "drain", silo.Name, "--no-wait")).Succeeded();
        await RunAsync(cluster, Advice.UndoDrain(silo.Name, silo.Id));
        Assert.Equal("up", (await LastAsync()).State);
        await RunAsync(cluster, Advice.DrainNow(empty.Name, empty.Id));
        Assert.Equal(0, await cluster.Silo(1).ExitAsync());

        await cluster.Silo(2).KillAsync();
        await FollowAsync(cluster, Advice.GiveUp(silo.Name, silo.Id));
        Assert.DoesNotContain((await cluster.StatusAsync()).Silos, it => it.Id == silo.Id && it.State != "left");

        async Task<SiloReport> LastAsync() =>
            (await cluster.StatusAsync()).Silos.Single(it => it.Endpoint == $"{cluster.Address(2)}");
    }

    private static async Task AdvisesAsync(TestCluster cluster, string command)
    {
        string status = "";
        await Eventually.Async(
            async () => Advice.Split(status = (await cluster.RumAsync("status")).Said).Contains(command),
            $"the status advises {command}",
            () => status
        );
    }

    private async Task FollowAsync(TestCluster cluster, string command)
    {
        await AdvisesAsync(cluster, command);
        await RunAsync(cluster, command);
    }

    private async Task<string> RunAsync(TestCluster cluster, string command)
    {
        Assert.Equal(["", command, ""], Advice.Split(command));
        return (
            await cluster.RumAsync([.. command.Split(' ')[1..].Select(it => it == "FILE" ? Export : it)])
        ).Succeeded();
    }
}
