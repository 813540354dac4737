using System.Globalization;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A cluster with keys serves who has one, as any cluster does, and nobody else.</summary>
public sealed partial class KeyTests
{
    private const int NoSilo = 3;

    [Fact]
    [Trait("kind", "long")]
    public async Task Whoever_has_a_key_is_served_and_nobody_else()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            own = directory.File("web.key"),
            foreign = directory.File("foreign.key");
        await MakeAsync(root, "web", own);
        await MakeAsync(directory.File("other.key"), "web", foreign);
        using var cluster = new TestCluster(3) { Seats = true, KeyFile = root };
        await cluster.StartAllAsync();
        string program = NativeProgram.CompileOwn("replicas", directory);
        using (NativeProgram writer = Start(cluster, program, own, patience: ""))
        {
            await writer.WaitForAsync("filled");
            writer.Say("flush");
            await writer.WaitForAsync("flushed");
            // It has forgotten all keys, and each of its peers must make a new one.
            await cluster.RestartAsync(2);
            writer.Say("flush");
            await Eventually.Async(
                () =>
                    writer.HasExited
                    || writer.Lines.Count(static line => line.StartsWith("flushed", StringComparison.Ordinal)) == 2,
                "the second flush ends",
                () => writer.Output
            );
            writer.Say("stop");
            Assert.True(await writer.ExitAsync() == 0, writer.Output);
            Assert.Contains("lost: 0", writer.Output);
        }
        foreach (string key in new[] { "", foreign })
        {
            using NativeProgram stranger = Start(cluster, program, key, patience: "2");
            Assert.True(await stranger.ExitAsync() != 0, stranger.Output);
            Assert.DoesNotContain("filled", stranger.Output);
        }
        (int exit, _, string errors) = await WarmRum.RunAsync("status", "--machines", cluster.Machines);
        Assert.Equal(3, exit);
        Assert.Contains("RUM_KEY_FILE", errors);
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).Silos.Count(static silo => silo.State == "up") == 3,
            "all silos are up, and say so to who has the root key"
        );
    }

    /// <summary>
    /// What an ordinary client of another tenant tries is refused in words, and what it tried to take is there still.
    /// </summary>
    [Fact]
    public async Task A_tenant_has_what_is_its_own()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            web = directory.File("web.key"),
            shop = directory.File("shop.key"),
            operators = directory.File("operator.key");
        await MakeAsync(root, "web", web);
        await File.WriteAllTextAsync(shop, await KeyAsync("tenant", "shop", "--key-file", root));
        await File.WriteAllTextAsync(operators, await KeyAsync("operator", "--key-file", root));
        using var cluster = new TestCluster(1) { KeyFile = root, Transport = "auto" };
        await cluster.StartAllAsync();
        string program = NativeProgram.CompileOwn("successor", directory),
            silo = cluster.Address(0).ToString();
        using (NativeProgram owner = Start(cluster, program, web, "", "leave", "orders", silo))
            Assert.True(await owner.ExitAsync() == 0, owner.Output);

        using (NativeProgram other = Start(cluster, program, shop, "", "open", "orders"))
        {
            Assert.True(await other.ExitAsync() != 0, other.Output);
            Assert.Contains("' does not exist", other.Output, StringComparison.Ordinal);
        }
        Assert.Contains("there is no segment", (await RumAsync(cluster, shop, "segment", "delete", "orders")).Said);
        string[][] commands =
        [
            ["silo", "drain", silo, "--no-wait"],
            ["tenant", "revoke", "web"],
            ["tenant", "bind", "shop", "1485978"],
            ["snapshot", "create", "mine"],
            ["cluster", "council", "3"],
            ["tenant", "quota", "shop", "--memory", "none"],
        ];
        foreach (string[] command in commands)
        {
            (int exit, string said) = await RumAsync(cluster, shop, command);
            Assert.True(
                exit != 0
                    && said.Contains("for operators", StringComparison.Ordinal)
                    && said.Contains("(Forbidden)", StringComparison.Ordinal),
                $"{string.Join(' ', command)}: {exit} {said}"
            );
        }
        using (NativeProgram owner = Start(cluster, program, web, "", "open", "orders"))
            Assert.True(await owner.ExitAsync() == 0, owner.Output);
        string leftovers = NativeProgram.CompileOwn("leftovers", directory);
        using (NativeProgram owner = Start(cluster, leftovers, web, "", "fill", "64"))
            Assert.True(await owner.ExitAsync() == 0, owner.Output);
        using (NativeProgram other = Start(cluster, leftovers, shop, "", "look", "64"))
        {
            Assert.True(await other.ExitAsync() == 0, other.Output);
            Assert.Contains("16384 pages looked at, 0 left by others", other.Output, StringComparison.Ordinal);
        }

        (int limited, string quota) = await RumAsync(
            cluster,
            operators,
            "tenant",
            "quota",
            "shop",
            "--memory",
            "1M",
            "--sessions",
            "5"
        );
        Assert.True(limited == 0, quota);
        using (NativeProgram other = Start(cluster, leftovers, shop, "", "fill", "2"))
        {
            Assert.True(await other.ExitAsync() != 0, other.Output);
            Assert.Contains(
                "tenant shop has a quota of 1 MiB, uses 0 B and requests",
                other.Output,
                StringComparison.Ordinal
            );
        }
        Assert.Contains(
            "shop has 0 B of 1 MiB, 0 of 5 sessions",
            (await RumAsync(cluster, operators, "status")).Said,
            StringComparison.Ordinal
        );
        (int deleted, string why) = await RumAsync(cluster, operators, "segment", "delete", "orders");
        Assert.True(deleted == 0, why);
    }

    /// <summary>A silo with room for more, and a tenant that fills it by files until it has what it may have.</summary>
    [Fact]
    public async Task Files_count_towards_a_tenants_quota()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            web = directory.File("web.key");
        await MakeAsync(root, "web", web);
        using var cluster = new TestCluster(1) { KeyFile = root, Transport = "auto" };
        await cluster.StartAllAsync();
        (int limited, string quota) = await RumAsync(cluster, root, "tenant", "quota", "web", "--memory", "160M");
        Assert.True(limited == 0, quota);
        string program = NativeProgram.CompileOwn("files", directory);
        using (NativeProgram filler = Start(cluster, program, web, "", "fill"))
        {
            Assert.True(await filler.ExitAsync() == 0, filler.Output);
            Assert.Contains("tenant web has a quota of 160 MiB, uses ", filler.Output, StringComparison.Ordinal);
            // The library reports long waits in lines of its own.
            string written = Assert.Single(filler.Lines, static line => line.Contains(" written: "));
            Assert.InRange(int.Parse(written.Split(' ')[0], CultureInfo.InvariantCulture), 150, 160);
        }
        Assert.Matches("web has 1[0-9]{2} MiB of 160 MiB", (await RumAsync(cluster, root, "status")).Said);
    }

    /// <summary>
    /// From a cluster that serves everybody to one that wants keys, and to another root key, with the same silos and a
    /// program that writes all the while.
    /// </summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task A_running_cluster_gets_keys_and_other_ones()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            web = directory.File("web.key"),
            young = directory.File("young.key");
        await MakeAsync(root, "web", web);
        using var cluster = new TestCluster(3, "--security", "none") { KeyFile = root };
        await cluster.StartAllAsync();
        string program = NativeProgram.CompileOwn("replicas", directory),
            small = NativeProgram.CompileOwn("leftovers", directory);
        (int exit, string said) = await RumAsync(cluster, root, "cluster", "security", "require");
        Assert.True(
            exit != 0 && said.Contains("run rum cluster security accept first", StringComparison.Ordinal),
            said
        );
        (exit, said) = await RumAsync(cluster, root, "cluster", "security", "accept");
        Assert.True(exit == 0, said);
        await RuleAsync("accept");
        using NativeProgram writer = Start(cluster, program, web, patience: "");
        using (NativeProgram keyless = Start(cluster, small, "", "", "fill", "4"))
            Assert.True(await keyless.ExitAsync() == 0, keyless.Output);
        await writer.WaitForAsync("filled");
        (exit, said) = await RumAsync(cluster, root, "cluster", "security", "require");
        Assert.True(exit == 0, said);
        await RuleAsync("require");
        using (NativeProgram keyless = Start(cluster, small, "", "2", "fill", "4"))
        {
            Assert.True(await keyless.ExitAsync() != 0, keyless.Output);
            Assert.Contains("require a key", keyless.Output, StringComparison.Ordinal);
        }

        await MakeAsync(directory.File("other.key"), "web", young);
        File.AppendAllLines(root, File.ReadLines(directory.File("other.key")));
        // An idle leader checks its key file only every 30 s, which the test of rotation waits for. A free wakes it.
        using (NativeProgram waker = Start(cluster, small, web, "", "fill", "4"))
            Assert.True(await waker.ExitAsync() == 0, waker.Output);
        for (int silo = 0; silo < 3; silo++)
            await cluster.Silo(silo).WaitForErrorAsync("was read again: all root keys in it are accepted");
        using (NativeProgram next = Start(cluster, small, young, "", "fill", "4"))
            Assert.True(await next.ExitAsync() == 0, next.Output);
        writer.Say("stop");
        Assert.True(await writer.ExitAsync() == 0, writer.Output);
        Assert.Contains("lost: 0", writer.Output);

        Task RuleAsync(string rule) =>
            Eventually.Async(
                async () => (await cluster.StatusAsync()).Silos.All(silo => silo.Security == rule),
                $"all silos say {rule}",
                () => string.Join('\n', Enumerable.Range(0, 3).Select(silo => cluster.Silo(silo).Errors))
            );
    }

    private static async Task<(int Exit, string Said)> RumAsync(
        TestCluster cluster,
        string key,
        params string[] command
    )
    {
        // On a busy machine a silo may answer later than the command waits.
        (int Exit, string Said) ended = (NoSilo, "");
        await Eventually.Async(
            async () =>
            {
                CommandResult result = await cluster.RumWithKeyAsync(key, command);
                ended = (result.Exit, result.Said);
                return ended.Exit != NoSilo;
            },
            $"a silo answers rum {string.Join(' ', command)}",
            () => ended.Said
        );
        return ended;
    }

    private static async Task<string> KeyAsync(params string[] command)
    {
        (int exit, string key, string errors) = await WarmRum.RunAsync(["key", .. command]);
        Assert.True(exit == 0, errors);
        return key;
    }

    private static NativeProgram Start(
        TestCluster cluster,
        string program,
        string key,
        string patience,
        params string[] arguments
    ) =>
        NativeProgram.Start(
            program,
            new Dictionary<string, string>
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_CACHE"] = "4M",
                ["RUM_COPIES"] = arguments.Length == 0 ? "2" : "1",
                ["RUM_KEY_FILE"] = key,
                ["RUM_START_TIMEOUT"] = patience,
            },
            arguments
        );

    private static async Task MakeAsync(string root, string tenant, string file)
    {
        (int exit, _, string errors) = await WarmRum.RunAsync("key", "init", root);
        Assert.True(exit == 0, errors);
        await File.WriteAllTextAsync(file, await KeyAsync("tenant", tenant, "--key-file", root));
    }
}
