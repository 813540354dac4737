using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Processes;

public sealed class StalledCarrierTests
{
    [Fact]
    public async Task A_command_reaches_the_council_although_the_carrier_never_returns_it()
    {
        var self = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        var settings = new SiloSettings
        {
            Self = self,
            Silos = [self],
            Name = "one",
            Memory = 1 << 20,
            Transport = SiloTransport.Udp,
            Dev = true,
        };
        await using SiloNode node = SiloNode.Create(settings, NullLoggerFactory.Instance, new Stalled());
        using var stop = new CancellationTokenSource();
        Task running = node.RunAsync(static () => { }, stop.Token);
        await node.Membership.Serving.WaitAsync(Eventually.Patience);

        using var council = new RemoteCouncil(self, Eventually.Patience);
        Assert.NotEqual(0UL, (await TestCluster.OpenSessionAsync(council)).Value);
        Assert.Equal(1, node.Metrics.Report().Counters["rum.orleans.bypassing"]);
        await stop.CancelAsync();
        await running;
    }

    private sealed class Stalled : IRequestCarrier
    {
        public string Trouble => "";

        public void Carry(CouncilRequest request, Action<CouncilAnswer?> answer) { }
    }
}
