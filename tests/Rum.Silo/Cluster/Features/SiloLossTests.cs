namespace Rum.Cluster.Tests.Features;

/// <summary>Replication and snapshots. They kill silos, so they have a cluster of their own.</summary>
public sealed class SiloLossTests(UserCluster cluster) : IClassFixture<UserCluster>
{
    [Fact]
    public async Task A_program_survives_one_silo_and_a_saved_file_survives_all()
    {
        UserCluster.Require();
        using var directory = new TemporaryDirectory();
        string key = await cluster.TenantAsync("web");
        await cluster.RunAsync("seq 300000 > numbers; rum file cp numbers rum:saved", key);
        await cluster.RunAsync("rum snapshot create");

        string program = NativeProgram.CompileOwn("replicas", directory);
        using TestProcess writer = cluster.Start($"env RUM_CACHE=4M RUM_TRANSPORT=udp '{program}'", key);
        await writer.SaysAsync("filled");
        await cluster.KillAsync(0);
        Assert.True(await writer.EndAsync() == 0, writer.Said);
        Assert.Contains("lost: 0", writer.Said);

        await cluster.KillAsync(1, 2);
        await cluster.StartSilosAsync();
        Assert.Equal(
            await cluster.RunAsync("cksum < numbers"),
            await cluster.RunAsync("rum file cat saved/numbers | cksum", key)
        );
    }
}
