using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Silos and commands that find each other by names, and silos that others reach elsewhere.</summary>
public sealed class AddressTests
{
    [Fact]
    public async Task ASiloIsFoundByTheNameOfItsHost()
    {
        using var directory = new TemporaryDirectory();
        int port = Ports.Free();
        string machines = directory.File("machines.csv");
        File.WriteAllText(machines, $"host;port\r\nlocalhost;{port}\r\n", System.Text.Encoding.Unicode);
        using RumProcess silo = RumProcess.Start(
            "silo",
            "run",
            "--machines",
            machines,
            "--data",
            directory.File("data"),
            "--init",
            "--memory",
            "1M"
        );
        await silo.WaitForErrorAsync("joined as silo 1 under the name");
        (int exit, string output, string errors) = await RumProcess.RunAsync("status", "--machines", machines);
        Assert.True(exit == 0, errors);
        Assert.Contains($"127.0.0.1:{port} up", output);
    }

    [Fact]
    public async Task OthersAreToldTheAnnouncedAddress()
    {
        int port = Ports.Free();
        // Of this machine, too: the command asks each silo at its address.
        string announced = $"127.0.0.2:{Ports.Free()}";
        using RumProcess silo = RumProcess.Start(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{port}",
            "--announce",
            announced,
            "--memory",
            "1M"
        );
        await silo.WaitForErrorAsync("joined as silo 1 under the name");
        (int exit, string output, string errors) = await RumProcess.RunAsync("status", "--silo", $"127.0.0.1:{port}");
        Assert.True(exit == 0, errors);
        Assert.Contains($"{announced} up", output);
    }

    [Fact]
    public async Task SilosWithOnePortAtTwoAddressesBothShareMemory()
    {
        using var directory = new TemporaryDirectory();
        int port = Ports.Free();
        string machines = directory.File("machines.csv");
        string[] addresses = [$"127.0.0.1:{port}", $"127.0.0.2:{port}"];
        File.WriteAllLines(machines, addresses);
        string[] run = ["silo", "run", "--machines", machines, "--memory", "1M", "--http", "off", "--security", "none"];
        using RumProcess first = RumProcess.Start([
            .. run,
            "--self",
            addresses[0],
            "--data",
            directory.File("data"),
            "--init",
        ]);
        using RumProcess second = RumProcess.Start([.. run, "--self", addresses[1]]);
        await first.JoinsAsync();
        await second.JoinsAsync();

        using var council = new RemoteCouncil([IPEndPoint.Parse(addresses[0])], Eventually.Patience);
        ClusterView view = Assert.IsType<ViewAnswer>(await council.AskAsync(new GetView(0), default)).View!;
        Assert.Equal(2, view.Members.Count);
        foreach (Member member in view.Members)
        {
            Assert.NotEmpty(member.SharedMemory);
            using var driver = SharedMemoryClientDriver.Connect(member.SharedMemory);
            Assert.True(
                SiloDiscovery.Answers(
                    driver,
                    SharedMemoryClientDriver.Silo,
                    member.Incarnation,
                    (long)Eventually.Patience.TotalNanoseconds
                )
            );
        }
    }
}
