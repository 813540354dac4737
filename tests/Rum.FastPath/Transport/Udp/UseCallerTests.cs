using System.Net;
using System.Net.Sockets;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Server;

namespace Rum.Transport.Tests.Udp;

/// <summary>
/// What silos use of their memory is told to anybody who asks, and one that is silent holds nobody up for long.
/// </summary>
public sealed class UseCallerTests
{
    [Fact]
    public async Task A_silo_says_what_it_uses()
    {
        UdpDriver here = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var server = new PageServer(
            new Incarnation(9),
            new PagePool(new PagePoolOptions { CapacityBytes = 4 << 20 }),
            [here]
        );
        using var thread = new PageServerThread(server, static defect => Assert.Fail(defect.ToString()));
        await server.RunAsync(Fill);
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        IPEndPoint[] silos = [here.LocalEndPoint, (IPEndPoint)silent.LocalEndPoint!];
        using var caller = new UseCaller(UdpDriver.Toward(silos));
        long[] used;
        // On a busy machine it may answer later than who asks waits.
        for (int tries = 1; (used = caller.Ask([.. silos.Select(UdpPeer.From)], 1_000_000_000))[0] < 0; tries++)
            Assert.True(tries < 60, "it doesn't answer");
        Assert.Equal([server.PoolStatistics.UsedBytes, -1], used);
        Assert.InRange(used[0], 100 * Layout.PageSize, 110 * Layout.PageSize);
    }

    private static unsafe bool Fill(PagePool pool)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        pool.Fence(new SegmentId(1), 1, sparse: true, out _);
        for (int page = 0; page < 100; page++)
            Assert.Equal(
                PageStatus.Ok,
                pool.Write(new SegmentId(1), page, new PageVersion(1, (ulong)page + 1), image, out _)
            );
        return true;
    }
}
