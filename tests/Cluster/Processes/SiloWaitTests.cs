namespace Rum.Cluster.Tests.Processes;

/// <summary><c>rum silo wait</c> says when a silo can be stopped.</summary>
public sealed class SiloWaitTests
{
    [Fact]
    public async Task OnlyASiloThatIsNotNeededCanBeStopped()
    {
        using var cluster = new TestCluster(2);
        await cluster.StartAllAsync();
        (int exit, string output, string errors) = await RumProcess.RunAsync(
            "silo",
            "wait",
            $"{cluster.Address(1)}",
            "--machines",
            cluster.Machines
        );
        Assert.True(exit == 0, errors);
        Assert.Contains("can be stopped without loss", output);
        (exit, _, errors) = await RumProcess.RunAsync(
            "silo",
            "wait",
            $"{cluster.Address(0)}",
            "--for",
            "0s",
            "--machines",
            cluster.Machines
        );
        Assert.Equal(1, exit);
        Assert.Contains("the council loses its quorum without it", errors);
    }
}
