using System.Net;
using System.Net.Sockets;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Pager.Common;

namespace Rum.Unit.Pager;

public sealed class TransportsTests
{
    [Fact]
    public void Shared_memory_is_taken_only_from_the_silo_itself_and_not_from_another_one_at_the_same_path()
    {
        string directory = Directory.CreateTempSubdirectory("rum-ways-").FullName;
        string path = Path.Combine(directory, "7400.sock");
        var pool = new PagePool(
            new PagePoolOptions
            {
                CapacityBytes = 1 << 20,
                SegmentsMax = 16,
                ExtentsMax = 16,
            }
        );
        var server = new PageServer(new Incarnation(1), pool, [SharedMemoryServerDriver.Listen(path)]);
        using (new PageServerThread(server, static failure => Assert.Fail(failure.ToString())))
        {
            // As two silos in containers of one machine say it, each with a /tmp of its own.
            ClusterView view = View(Member(1, "127.0.0.1:7400", path), Member(2, "127.0.0.2:7400", path));
            var transports = new Transports("auto", 0);
            ClientRoutes routes = transports.RoutesFor(view);
            Assert.Equal(["shm", "udp"], routes.Silos.Select(static silo => silo.Driver.Traits.Name));
            Assert.Equal([1ul, 2ul], routes.Silos.Select(static silo => silo.Incarnation.Value));
            Assert.Equal(("shm+udp", false), (transports.Names, transports.Broken));
            foreach (SiloRoute route in routes.Silos)
                route.Driver.Dispose();
        }
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public void One_socket_reaches_silos_of_both_families_also_those_that_come_later()
    {
        var transports = new Transports("udp", 0);
        Member first = Member(1, "127.0.0.1:7400", ""),
            second = Member(2, "[::1]:7400", "");
        using var four = (UdpDriver)Assert.Single(transports.RoutesFor(View(first)).Silos).Driver;
        Assert.Equal(AddressFamily.InterNetwork, four.LocalEndPoint.AddressFamily);
        ClientRoutes routes = transports.RoutesFor(View(first, second));
        using var both = (UdpDriver)routes.Silos[0].Driver;
        Assert.Equal(AddressFamily.InterNetworkV6, both.LocalEndPoint.AddressFamily);
        Assert.Same(both, routes.Silos[1].Driver);
        // A way that works is kept.
        Assert.Same(both, transports.RoutesFor(View(first)).Silos[0].Driver);
    }

    [Theory]
    [InlineData(0, 4096)]
    [InlineData(4096, 4096)]
    [InlineData(1472, 1344)]
    [InlineData(1400, 1272)]
    [InlineData(256, 256)]
    public void RUM_UDP_PAYLOAD_counts_the_header_of_a_frame_in(int bytes, int payload)
    {
        var transports = new Transports("udp", bytes);
        using var driver = (UdpDriver)
            Assert.Single(transports.RoutesFor(View(Member(1, "127.0.0.1:7400", ""))).Silos).Driver;
        Assert.Equal(payload, driver.Traits.MaxPayload);
    }

    [Fact]
    public void That_long_frames_get_lost_is_said_once_with_the_silo_s_address()
    {
        var transports = new Transports("udp", 0);
        using var driver = (UdpDriver)
            Assert.Single(transports.RoutesFor(View(Member(1, "127.0.0.1:7400", ""))).Silos).Driver;
        Assert.Contains("silo 127.0.0.1:7400", transports.NarrowNews(new Incarnation(1)));
        Assert.Null(transports.NarrowNews(new Incarnation(1)));
    }

    private static Member Member(int number, string endpoint, string path) =>
        new(
            new SiloId((ushort)number),
            endpoint,
            new Incarnation((ulong)number),
            endpoint,
            "",
            path,
            BootId.Value,
            "",
            "",
            1 << 30,
            number == 1
        );

    private static ClusterView View(params Member[] members) =>
        new(
            Guid.Empty,
            3,
            1,
            members,
            [
                new ShardView(
                    1,
                    ShardState.Served,
                    [new Replica(members[0].Id, members[0].Incarnation, ReplicaState.InSync)]
                ),
            ],
            1
        );
}
