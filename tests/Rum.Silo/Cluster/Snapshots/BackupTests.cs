using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>Snapshots leave one cluster as one file and enter another.</summary>
public sealed class BackupTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("kind", "long")]
    public async Task An_export_carries_a_chain_of_snapshots_with_tenants_and_quotas_to_another_cluster()
    {
        string program = NativeProgram.CompileOwn("moments", _directory),
            root = _directory.File("root.key"),
            revoked = _directory.File("revoked.key"),
            web = _directory.File("web.key"),
            export = _directory.File("backup.rumsnap");
        await WarmRum.RunAsync("key", "init", root);
        await WriteKeyAsync(revoked, "0");
        await WriteKeyAsync(web, "1");
        using (var cluster = new TestCluster(2) { Seats = true, KeyFile = root })
        {
            await cluster.StartAllAsync();
            var source = new Moments(program, cluster, web);
            await source.RumAsync(0, "tenant", "quota", "web", "--memory", "1G");
            await source.RumAsync(0, "tenant", "revoke", "web");
            await source.CreateAsync("orders", copies: 2);
            await source.RumAsync(0, "snapshot", "create", "full");
            await source.WriteAsync("orders", 10);
            await source.RumAsync(0, "snapshot", "create", "changes");
            Assert.Equal(1, (await cluster.RumWithKeyAsync(web, "snapshot", "export", export)).Exit);
            Assert.False(File.Exists(export));
            Assert.Contains("Exported snapshot changes", await source.RumAsync(0, "snapshot", "export", export));
        }

        using var other = new TestCluster(1) { KeyFile = root };
        await other.StartAllAsync();
        var target = new Moments(program, other, web);
        Assert.Contains("changes", await target.RumAsync(0, "snapshot", "list", "--from", _directory.Path));
        Assert.Contains("intact", await target.RumAsync(0, "snapshot", "verify", "--from", export));
        using (RumProcess import = target.StartRum("snapshot", "import", "-"))
        {
            await import.FeedAsync(await File.ReadAllBytesAsync(export, TestContext.Current.CancellationToken));
            Assert.True(await import.EndAsync() == 0, import.Said);
        }

        Assert.Equal(Moments.First + 10, await target.VerifyAsync("orders"));
        TenantReport tenant = Assert.Single((await other.StatusAsync()).Tenants);
        Assert.Equal(("web", 1L << 30), (tenant.Tenant, tenant.Limits.Bytes));
        using NativeProgram refused = new Moments(program, other, revoked).Start("verify", "orders");
        Assert.Equal(1, await refused.ExitAsync());
        Assert.Contains("revoked", refused.Output);

        async Task WriteKeyAsync(string path, string generation) =>
            await File.WriteAllTextAsync(
                path,
                (await WarmRum.RunAsync("key", "tenant", "web", "--generation", generation, "--key-file", root)).Output
            );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Restoring_one_segment_stops_only_the_programs_that_have_it_open()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "1G" };
        var moments = new Moments(NativeProgram.CompileOwn("moments", _directory), cluster);
        await cluster.StartAllAsync();
        string export = _directory.File("backup.rumsnap");
        await moments.CreateAsync("orders", copies: 1);
        await moments.CreateAsync("users", copies: 1);
        await moments.RumAsync(0, "snapshot", "create");
        await moments.RumAsync(0, "snapshot", "export", export);
        using NativeProgram other = moments.Start("write", "users");
        await other.WaitForAsync("step ");

        foreach (string mode in (string[])["--replace", "--free-first"])
        {
            using NativeProgram user = moments.Start("write", "orders");
            await user.WaitForAsync("step ");
            await moments.RumAsync(0, "snapshot", "import", export, "--segment", "orders", mode);
            Assert.NotEqual(0, await user.ExitAsync());
            Assert.Equal(Moments.First, await moments.VerifyAsync("orders"));
        }
        await moments.RumAsync(2, "snapshot", "import", export, "--as", "old");
        await moments.RumAsync(0, "snapshot", "import", export, "--segment", "users", "--as", "old");

        Assert.True(await other.EndAsync() == 0, other.Output);
        Assert.Equal(Moments.First, await moments.VerifyAsync("old"));
        Assert.True(await moments.VerifyAsync("users") > Moments.First);
    }

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task The_lost_memory_of_an_unresponsive_program_does_not_block_a_restore()
    {
        using var cluster = new TestCluster(1, "--snapshot-recovery", "off");
        var moments = new Moments(NativeProgram.CompileOwn("moments", _directory), cluster);
        await cluster.StartAllAsync();
        string export = _directory.File("backup.rumsnap");
        await moments.CreateAsync("orders", copies: 1);
        await moments.RumAsync(0, "snapshot", "create");
        await moments.RumAsync(0, "snapshot", "export", export);
        using (RemoteCouncil council = cluster.Council())
        {
            SessionId session = await TestCluster.OpenSessionAsync(council, leaseMs: 2000);
            var everyShard = new Allocate(session, default, 1L << 40, 1, SegmentFlags.Sparse, default);
            await TestCluster.DecideAsync(council, new RequestId(session, 0, 1), everyShard);
        }
        await cluster.RestartAsync(0);

        await moments.RumAsync(0, "snapshot", "import", export, "--free-first");

        Assert.Equal(Moments.First, await moments.VerifyAsync("orders"));
    }

    [Fact]
    public async Task A_bad_export_is_refused_with_its_name_and_the_cause_and_changes_nothing()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "512M" };
        var moments = new Moments(NativeProgram.CompileOwn("moments", _directory), cluster);
        await cluster.StartAllAsync();
        string export = _directory.File("backup.rumsnap");
        await moments.CreateAsync("orders", copies: 1);
        await moments.RumAsync(0, "snapshot", "create");
        await moments.RumAsync(0, "snapshot", "export", export);
        await moments.WriteAsync("orders", 10);
        byte[] good = await File.ReadAllBytesAsync(export, TestContext.Current.CancellationToken),
            damaged = [.. good];
        damaged[good.Length / 2] ^= 1;

        foreach (
            (byte[] bytes, string cause) in new[]
            {
                (good[..^100_000], "truncated"),
                (damaged, "damaged"),
                (new byte[9000], "snapshot"),
            }
        )
        {
            await File.WriteAllBytesAsync(export, bytes, TestContext.Current.CancellationToken);
            Assert.Matches(
                $"backup.rumsnap .*{cause}",
                await moments.RumAsync(1, "snapshot", "import", export, "--replace")
            );
        }
        using (RumProcess piped = moments.StartRum("snapshot", "import", "-", "--replace"))
        {
            await piped.FeedAsync(good.AsMemory(..^100_000));
            Assert.Equal(1, await piped.EndAsync());
            Assert.Matches("standard input .*truncated", piped.Said);
        }
        foreach ((string path, int missing) in new[] { ("-", 0), ("/dev/stdin", 0), ("-", 1) })
        {
            using RumProcess verify = moments.StartRum("snapshot", "verify", "--from", path);
            await verify.FeedAsync(good.AsMemory(..^missing));
            Assert.Equal(missing, await verify.EndAsync());
            Assert.Contains(missing == 0 ? "intact" : "standard input is truncated", verify.Said);
        }

        Assert.Equal(Moments.First + 10, await moments.VerifyAsync("orders"));
    }
}
