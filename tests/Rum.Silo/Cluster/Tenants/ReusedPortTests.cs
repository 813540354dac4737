using System.Net;
using System.Net.Sockets;

namespace Rum.Cluster.Tests.Tenants;

/// <summary>The kernel may give a command the port that another tenant's command has just closed.</summary>
[Trait("kind", "long")]
public sealed class ReusedPortTests
{
    [Fact]
    public async Task A_command_is_answered_although_its_port_was_another_tenants()
    {
        using var cluster = new TenantCluster(1, "udp", "--plane", "static");
        await cluster.StartAsync("lab", "web");
        using UdpClient front = Bind(),
            reused = Bind(),
            fresh = Bind();
        _ = TranslateAsync(front, reused, fresh, cluster.Silos.Address(0));
        string machines = cluster.Directory.File("translated.csv");
        await File.WriteAllTextAsync(machines, $"{front.Client.LocalEndPoint}\n");
        foreach (string tenant in (string[])["lab", "web"])
            (await WarmRum.RunWithAsync(machines, cluster.KeyOf(tenant), "grants")).Succeeded();
    }

    private static UdpClient Bind() => new(new IPEndPoint(IPAddress.Loopback, 0));

    // The silo sees the first two clients at one port, and the others at another. It ends when a socket is disposed.
    private static async Task TranslateAsync(UdpClient front, UdpClient reused, UdpClient fresh, IPEndPoint silo)
    {
        HashSet<IPEndPoint> seen = [];
        IPEndPoint? client = null;
        _ = ReturnAsync(reused);
        _ = ReturnAsync(fresh);
        while (true)
        {
            UdpReceiveResult frame = await front.ReceiveAsync();
            seen.Add(client = frame.RemoteEndPoint);
            await (seen.Count <= 2 ? reused : fresh).SendAsync(frame.Buffer, silo);
        }

        async Task ReturnAsync(UdpClient back)
        {
            while (true)
                await front.SendAsync((await back.ReceiveAsync()).Buffer, client);
        }
    }
}
