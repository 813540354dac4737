using System.Net;
using Rum.Cli.Commands;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo that is stopped before it serves ends like any other.</summary>
public sealed class StopWhileStartingTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task EndsInOrder(bool http)
    {
        var self = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        var settings = new SiloSettings
        {
            Self = self,
            Silos = [self],
            Name = "stopped",
            Dev = true,
            Memory = 1 << 20,
            Transport = SiloTransport.Udp,
            Http = http ? new IPEndPoint(IPAddress.Loopback, Ports.Free()) : null,
            LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
        };
        Assert.Equal(0, await SiloCommands.RunAsync(settings, new CancellationToken(canceled: true)));
        // Its sockets are free again.
        using var socket = new System.Net.Sockets.Socket(
            System.Net.Sockets.AddressFamily.InterNetwork,
            System.Net.Sockets.SocketType.Dgram,
            System.Net.Sockets.ProtocolType.Udp
        );
        socket.Bind(self);
    }
}
