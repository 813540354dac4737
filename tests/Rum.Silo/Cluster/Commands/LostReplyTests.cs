using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Commands;

/// <summary>A command that has to repeat its request reports what the first request did.</summary>
public sealed class LostReplyTests
{
    [Fact]
    public async Task Deleting_succeeds_although_the_repeated_request_finds_nothing_to_delete()
    {
        // Grains remember their replies, so with Orleans only a repeat that goes to another silo is decided again.
        using var cluster = new TestCluster(1, "--plane", "static");
        await cluster.StartAllAsync();
        using RemoteCouncil council = cluster.Council();
        SessionId session = await TestCluster.OpenSessionAsync(council);
        var allocate = new Allocate(session, SegmentKey.FromName("kept").Value, 1 << 20, 1, default, default);
        await TestCluster.DecideAsync(council, new RequestId(session, 0, 1), allocate);
        await TestCluster.DecideAsync(council, default, new CloseSession(session));
        (await cluster.RumAsync("snapshot", "create")).Succeeded();

        using var relay = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        _ = DropFirstRepliesAsync(relay, cluster.Address(0));
        using var directory = new TemporaryDirectory();
        string machines = directory.File("machines.csv");
        await File.WriteAllTextAsync(machines, $"{relay.Client.LocalEndPoint}\n");
        foreach (
            string[] delete in (string[][])
                [
                    ["segment", "delete", "kept"],
                    ["snapshot", "delete", "1"],
                ]
        )
        {
            Assert.StartsWith("Deleted ", (await WarmRum.RunWithAsync(machines, "", delete)).Succeeded());
            Assert.Contains("there is no ", (await cluster.RumAsync(delete)).Errors);
        }
    }

    // Ends when the socket is disposed.
    private static async Task DropFirstRepliesAsync(UdpClient relay, IPEndPoint silo)
    {
        var answered = new HashSet<(IPEndPoint?, uint)>();
        for (IPEndPoint? client = null; ; )
        {
            UdpReceiveResult frame = await relay.ReceiveAsync();
            if (!frame.RemoteEndPoint.Equals(silo))
            {
                client = frame.RemoteEndPoint;
                await relay.SendAsync(frame.Buffer, silo);
            }
            else if (!answered.Add((client, MemoryMarshal.Read<ControlFrame>(frame.Buffer).RequestCounter)))
            {
                await relay.SendAsync(frame.Buffer, client);
            }
        }
    }
}
