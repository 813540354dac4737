using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

// Whom it asks.
public sealed partial class ControlClientTests
{
    private static readonly LinkSettings Dead = new() { Loss = 1 };

    [Fact]
    public void Silos_that_replaced_those_of_the_start_are_asked_and_those_of_the_start_when_none_of_them_answers()
    {
        var echo = new Echo();
        using var cluster = new Cluster(3, sink: echo);
        PeerAddress[] silos = [.. cluster.Drivers.Select(static driver => driver.Address)];
        using ControlClient client = Client(cluster, echo, addresses: [silos[0]]);
        int own = 4;
        Assert.Equal(RumError.None, client.Call(default, [1], TimeSpan.FromSeconds(2)).Error);

        client.Follow([silos[1], silos[2]]);
        Assert.Equal(silos[0], client.Current);
        cluster.Network.SetLink(own, 1, Dead);
        Assert.Equal(RumError.None, client.Call(default, [1], TimeSpan.FromSeconds(2)).Error);
        Assert.Equal(silos[1], client.Current);
        cluster.Network.SetLink(own, 2, Dead);
        Assert.Equal(RumError.None, client.Call(default, [1], TimeSpan.FromSeconds(2)).Error);
        Assert.Equal(silos[2], client.Current);

        cluster.Network.SetLink(own, 3, Dead);
        cluster.Network.SetLink(own, 1, new LinkSettings());
        Assert.Equal(RumError.None, client.Call(default, [1], TimeSpan.FromSeconds(5)).Error);
        Assert.Equal(silos[0], client.Current);
    }

    [Fact]
    public void A_view_says_whom_to_ask_first()
    {
        static Member Silo(int number, bool council, MemberState state) =>
            new(new SiloId((ushort)number), "", default, $"10.0.0.{number}:7400", "", "", "", "", "", 0, council)
            {
                State = state,
            };
        PeerAddress[] peers = ControlClient.PeersOf([
            Silo(1, true, MemberState.Silent),
            Silo(2, false, MemberState.Up),
            Silo(3, true, MemberState.Up),
            Silo(4, true, MemberState.Left),
            Silo(5, false, MemberState.Draining),
        ]);
        Assert.Equal(
            ["10.0.0.3:7400", "10.0.0.2:7400", "10.0.0.5:7400", "10.0.0.1:7400"],
            peers.Select(static peer => FastPathPeer(peer))
        );

        static string FastPathPeer(PeerAddress peer) => Rum.FastPath.Drivers.Udp.UdpPeer.ToEndPoint(peer).ToString();
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(7, 0)] // its council has no leader now
    public void Silos_that_answer_but_know_of_no_cluster_are_told_from_those_that_do(ulong decree, int without)
    {
        var echo = new Echo();
        using var cluster = new Cluster(2, sink: echo);
        byte[] buffer = new byte[200];
        byte[] answer = buffer[..AnswerCodec.Encode(buffer, new CouncilAnswer(RumError.NotLeader, "", decree, 0))];
        echo.Reply = _ => (RumError.NotLeader, answer);
        using ControlClient client = Client(cluster, echo);
        Assert.Equal(RumError.Unavailable, client.Call(default, [1], TimeSpan.FromSeconds(2)).Error);
        Assert.Equal(without, client.WithoutCluster.Count);
    }
}
