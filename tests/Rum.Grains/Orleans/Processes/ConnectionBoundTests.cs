using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Processes;

[Trait("processes", "new")]
public sealed class ConnectionBoundTests
{
    [Fact]
    public async Task The_ports_of_Orleans_leave_descriptors_to_the_silo()
    {
        await using var silos = new OrleansProcesses(1);
        await silos.StartAsync();
        int process = silos.Cluster.Silo(0).Id,
            port = silos.Cluster.Address(0).Port;
        IdleConnections.LimitFiles(process, more: 300);
        int before = OpenFiles();
        foreach (int listener in (int[])[port, port + OrleansSettings.GatewayOffset])
        {
            using var idle = new IdleConnections(listener, 400);
            // Without a bound they would stay open until the handshake times out, and use up all descriptors.
            await Eventually.Async(
                () =>
                {
                    Assert.InRange(OpenFiles(), 0, before + 250);
                    return idle.Open < 250;
                },
                "connections beyond the bound are closed"
            );
        }
        Assert.Equal("up", Assert.Single((await silos.Cluster.StatusAsync()).Silos).State);

        int OpenFiles() => Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;
    }
}
