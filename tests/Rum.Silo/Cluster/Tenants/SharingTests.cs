using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Tenants;

/// <summary>Two teams that have only their own keys.</summary>
[Trait("kind", "long")]
public sealed class SharingTests
{
    private const string Address = "rum://lab/features";

    private const string Follower = """
        using Rum;
        await using RumClient client = await RumClient.ConnectAsync();
        RumSegment last = null;
        RumDirectory reports = await client.OpenDirectoryAsync("rum://lab/reports", RumAccess.Read);
        RumFile report = await reports.OpenFileAsync("today", create: false);
        try
        {
            await foreach (RumSegment version in client.FollowAsync("rum://lab/features"))
                Console.WriteLine($"version with {new RumArray<byte>(last = version)[5_000_000]}");
        }
        catch (RumException revoked)
        {
            Console.WriteLine($"following: {revoked.Error}");
        }
        try
        {
            for (long at = 0; ; at = (at + 4096) % last.Length)
                last.Read(at, new byte[1]);
        }
        catch (RumException taken)
        {
            Console.WriteLine($"reading: {taken.Error}");
        }
        try
        {
            while (true)
                await report.ReadAsync(0, new byte[1]);
        }
        catch (RumException taken)
        {
            Console.WriteLine($"file: {taken.Error}");
        }
        await using RumSegment own = await client.AllocateAsync(1, RumAllocation.Named("features"));
        await client.GrantAsync("features", "lab");
        await client.RevokeAsync("features", "lab");
        """;

    [Theory]
    [InlineData("udp"), InlineData("auto")]
    public async Task One_publishes_and_shares_and_the_other_follows_until_the_grant_is_revoked(string transport)
    {
        using var cluster = new TenantCluster(2, transport);
        await cluster.StartAsync("lab", "web");
        using Holder lab = cluster.Hold("lab"),
            web = cluster.Hold("web");
        await lab.DoAsync("create features 8 1", "close features", "clone features", "publish features");
        Assert.Contains("has not granted it", await web.AskAsync($"read {Address}"));
        string program = await CSharpProgram.CompileAsync(Follower, cluster.Directory);
        (await cluster.RumAsync("lab", $"file cp {program} rum:reports/today")).Succeeded();
        await lab.DoAsync("grant reports 0 0 web");
        using NativeProgram follower = NativeProgram.Start("dotnet", cluster.VariablesOf("web"), program);

        Assert.Contains(Address, (await cluster.RumAsync("lab", "grant features --to web")).Succeeded());
        await follower.WaitForAsync("version with 1");
        await web.DoAsync("alloc own 2 9", $"follow {Address}", $"check {Address} 0 1");
        await lab.DoAsync("clone features", "fill features 0 2", "publish features");
        await follower.WaitForAsync("version with 2");
        await web.DoAsync($"check {Address} 0 1", $"follow {Address}", $"check {Address} 0 2");
        foreach (string change in (string[])["write", "clone"])
            Assert.StartsWith("failed", await web.AskAsync($"{change} {Address}"));
        Assert.Contains("superseded", (await cluster.RumAsync("lab", "segment list")).Succeeded());
        Assert.Contains("another tenant", (await cluster.RumAsync("lab", "top --once")).Succeeded());

        string backup = cluster.Directory.File("backup.rumsnap");
        await OperateAsync("snapshot create shared");
        await OperateAsync($"snapshot export {backup}");
        await lab.DoAsync("revoke features 0 0 web", "revoke reports 0 0 web");
        Assert.DoesNotContain("superseded", (await cluster.RumAsync("lab", "segment list")).Succeeded());
        Assert.Contains("was revoked", await web.AskAsync($"read {Address}"));
        Assert.True(await follower.EndAsync() == 0, follower.Output);
        Assert.Equal(["following: Forbidden", "reading: Forbidden", "file: Forbidden"], follower.PrintedLines[^3..]);
        await web.Process.WaitForAsync("no longer readable");
        await web.DoAsync("check own 0 9");

        await OperateAsync($"snapshot import {backup} --replace");
        Assert.Contains("was revoked", await web.AskAsync($"read {Address}"));

        async Task OperateAsync(string line) => (await cluster.RumAsync(TenantCluster.Operator, line)).Succeeded();
    }

    [Fact]
    public async Task Another_cluster_gets_the_grants_of_the_names_that_it_restores()
    {
        using TenantCluster first = new(1, "udp"),
            second = new(1, "udp");
        await Task.WhenAll(first.StartAsync("lab"), second.StartAsync("web"));
        using (Holder lab = first.Hold("lab"))
            await lab.DoAsync(
                "create features 1 7",
                "create labels 1 8",
                "grant features 0 0 web",
                "grant labels 0 0 web"
            );
        string backup = first.Directory.File("backup.rumsnap");
        (await first.RumAsync(TenantCluster.Operator, "snapshot create shared")).Succeeded();
        (await first.RumAsync(TenantCluster.Operator, $"snapshot export {backup}")).Succeeded();

        (await second.RumAsync(TenantCluster.Operator, $"snapshot import {backup} --segment features")).Succeeded();
        Assert.DoesNotContain("labels", (await second.RumAsync("web", "grants")).Succeeded());
        using Holder web = second.Hold("web");
        await web.DoAsync($"read {Address}", $"check {Address} 0 7");
    }
}
