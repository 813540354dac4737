using Rum.Core;

namespace Rum.Cluster.Tests.Processes;

/// <content>Tenant identity, revocation and key rotation with real silos and programs.</content>
public sealed partial class KeyTests
{
    [Fact]
    public async Task Tenants_whose_names_have_the_same_hash_share_nothing()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            first = directory.File("first.key"),
            second = directory.File("second.key");
        uint number = KeyOwner.OfTenant("tenant862"u8).Value;
        Assert.Equal(number, KeyOwner.OfTenant("tenant1394"u8).Value);
        await MakeAsync(root, "tenant862", first);
        await File.WriteAllTextAsync(second, await KeyAsync("tenant", "tenant1394", "--key-file", root));
        using var cluster = new TestCluster(1) { KeyFile = root, Transport = "auto" };
        await cluster.StartAllAsync();
        string program = NativeProgram.CompileOwn("successor", directory),
            silo = cluster.Address(0).ToString();

        Assert.Equal(0, await RunAsync(first, "leave", "orders", silo));
        Assert.NotEqual(0, await RunAsync(second, "open", "orders"));
        await cluster.Silo(0).WaitForErrorAsync($"tenant tenant1394 is bound to number {number + 1}");

        Assert.Equal(0, (await RumAsync(cluster, root, "tenant", "bind", "tenant1394", $"{number}")).Exit);
        Assert.Equal(0, await RunAsync(second, "open", "orders"));
        Assert.NotEqual(0, await RunAsync(first, "open", "orders"));

        Assert.Equal(0, await RunAsync(first, "leave", "orders", silo));
        Assert.Contains("several tenants", (await RumAsync(cluster, root, "segment", "delete", "orders")).Said);

        async Task<int> RunAsync(string key, params string[] arguments)
        {
            using NativeProgram run = Start(cluster, program, key, "", arguments);
            return await run.ExitAsync();
        }
    }

    /// <summary>
    /// Two programs share a key over shared memory and UDP; only one of them gets the next generation.
    /// </summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task A_revoked_key_is_refused_and_the_next_generation_keeps_the_data()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            own = directory.File("web.key"),
            leaked = directory.File("leaked.key");
        await MakeAsync(root, "web", own);
        File.Copy(own, leaked);
        string next = await KeyAsync("tenant", "web", "--generation", "1", "--key-file", root);
        using var cluster = new TestCluster(2)
        {
            KeyFile = root,
            Transport = "auto",
            Memory = "512M",
            CouncilMemory = "512M",
        };
        await cluster.StartAllAsync();
        string program = NativeProgram.CompileOwn("replicas", directory);
        using NativeProgram owner = Start(cluster, program, own, ""),
            other = Start(cluster, program, leaked, "");
        await owner.WaitForAsync("filled");
        await other.WaitForAsync("filled");

        await File.WriteAllTextAsync(own, next);
        Assert.Contains("--generation 1", (await RumAsync(cluster, root, "tenant", "revoke", "web")).Said);
        using NativeProgram late = Start(cluster, program, leaked, patience: "2");
        Assert.NotEqual(0, await late.ExitAsync());
        Assert.Contains("the silos refuse the key of tenant web", late.Output);
        Assert.NotEqual(0, await other.ExitAsync());
        Assert.Contains("the session ended: the silos refuse the key of tenant web", other.Output);

        owner.Say("stop");
        Assert.True(await owner.ExitAsync() == 0, owner.Output);
        Assert.Contains("lost: 0", owner.Output);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task The_root_key_is_rotated_under_load_and_status_names_who_is_behind()
    {
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            web = directory.File("web.key"),
            newRoot = directory.File("new.key"),
            newWeb = directory.File("new-web.key");
        await MakeAsync(root, "web", web);
        await MakeAsync(newRoot, "web", newWeb);
        using var cluster = new TestCluster(2) { KeyFile = root, Transport = "auto" };
        await cluster.StartAllAsync();
        using NativeProgram writer = Start(cluster, NativeProgram.CompileOwn("replicas", directory), web, "");
        await writer.WaitForAsync("filled");

        File.AppendAllLines(root, File.ReadLines(newRoot));
        File.SetLastWriteTimeUtc(root, DateTime.UtcNow.AddMinutes(-11));
        await ReloadedAsync(1);
        await Eventually.Async(
            async () => (await cluster.StatusAsync()).OldKeyUsers.Contains("tenant web"),
            "rum status names the tenant"
        );
        File.Move(newWeb, web, overwrite: true);
        File.Copy(newRoot, root, overwrite: true);
        await ReloadedAsync(2);

        writer.Say("stop");
        Assert.True(await writer.ExitAsync() == 0, writer.Output);
        Assert.Contains("lost: 0", writer.Output);
        Assert.Empty((await cluster.StatusAsync()).OldKeyUsers);

        Task ReloadedAsync(int times) =>
            Eventually.Async(
                () =>
                    Enumerable
                        .Range(0, 2)
                        .All(silo => cluster.Silo(silo).Errors.Split("was read again").Length > times),
                "both silos have reloaded the key file"
            );
    }
}
