using System.Net;
using System.Net.Sockets;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

public sealed class CouncilLinkTests
{
    // A link's keys belong to its socket. There are more peers here than its table holds.
    [Fact]
    public async Task New_peers_are_reached_from_the_same_socket()
    {
        using var link = new CouncilLink("127.0.0.1:7500");
        var sources = new HashSet<IPEndPoint>();
        for (int number = 1; number <= 300; number++)
        {
            using var peer = new UdpClient(IPEndPoint.Parse($"127.1.{number / 250}.{1 + (number % 250)}:0"));
            link.Send($"{peer.Client.LocalEndPoint}", [1, 2, 3]);
            sources.Add((await peer.ReceiveAsync().WaitAsync(Eventually.Patience)).RemoteEndPoint);
        }

        Assert.Single(sources);
    }
}
