namespace Rum.Grains.Tests.Processes;

[Collection("three silos")]
public sealed class FailureTests(ThreeSilos shared)
{
    [Fact]
    [Trait("kind", "long")]
    public async Task Neither_the_death_of_a_silo_nor_a_rolling_restart_is_an_error_to_a_client()
    {
        OrleansProcesses silos = shared.Processes;
        Worker[] workers = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(async i => await Worker.StartAsync(await silos.CallsAsync(), $"killed {i}"))
        );
        foreach (Worker worker in workers)
            await worker.GoesOnAsync();
        for (int silo = 2; silo >= 0; silo--)
        {
            if (silo == 2)
                await silos.Cluster.Silo(silo).KillAsync();
            else
                Assert.Equal(0, await silos.Cluster.Silo(silo).StopAsync());
            if (silo == 2)
                foreach (Worker worker in workers)
                    await worker.GoesOnAsync(20);
            silos.Cluster.Start(silo);
            await silos.Cluster.ReadyAsync(silo);
            foreach (Worker worker in workers)
                await worker.GoesOnAsync();
        }
        foreach (Worker worker in workers)
            await worker.StopAsync();
    }
}
