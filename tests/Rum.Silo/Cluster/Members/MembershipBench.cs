using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>A silo's page server and its place in a cluster, over a council that the test plays.</summary>
internal static class MembershipBench
{
    private static readonly Member s_self = new(
        default,
        "one",
        new Incarnation(9),
        "127.0.0.1:1",
        "",
        "",
        "",
        "",
        "",
        1 << 20,
        false
    );

    /// <summary>Runs a test while the silo keeps its place; <paramref name="before"/> comes first.</summary>
    public static async Task RunAsync(
        ICouncil council,
        Func<Membership, PageServer, Task> test,
        Func<PageServer, Task>? before = null,
        Action? turned = null
    )
    {
        var pool = new PagePool(
            new PagePoolOptions
            {
                CapacityBytes = 1 << 20,
                SegmentsMax = 16,
                ExtentsMax = 16,
            }
        );
        var server = new PageServer(new Incarnation(9), pool, [UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0))]);
        using var thread = new PageServerThread(server, defect => Assert.Fail(defect.ToString()));
        var membership = new Membership(s_self, council, server, NullLogger.Instance)
        {
            Turned = turned,
            PeerOf = static member =>
                IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint) ? UdpPeer.From(endpoint) : null,
        };
        if (before is not null)
            await before(server);
        using var stop = new CancellationTokenSource();
        Task run = membership.RunAsync(stop.Token);
        await test(membership, server);
        await stop.CancelAsync();
        await run;
    }

    /// <summary>Waits with a short pause between two looks.</summary>
    public static async Task UntilAsync(Func<bool> condition, string what)
    {
        long start = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Assert.True(Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(60), $"Not within 60 s: {what}");
            await Task.Delay(1);
        }
    }

    /// <summary>What every council says to a silo that joins.</summary>
    public static CouncilAnswer Joined { get; } =
        new CommandAnswer(RumError.None, "", 0, 0, new JoinResult(RumError.None, "", 0, new SiloId(1)));

    /// <summary>The answers of a council whose only silo has no segments, and takes part in one snapshot.</summary>
    public static CouncilAnswer AnswerDuringSnapshot(CouncilRequest request, ulong cut, bool isSaved)
    {
        SnapshotPart part = new(new SiloId(1), "one", 1, isSaved, 0, 0);
        SnapshotInfo snapshot = new(1, "one", 1, SnapshotState.Saving, "", cut, 0, 0, 0, [part]);
        return request switch
        {
            CommandRequest { Command: Join } => Joined,
            CommandRequest => new CommandAnswer(RumError.None, "", 1, 1, new Result(RumError.None, "", 1)),
            SiloHeartbeat => new SiloHeartbeatAnswer(RumError.None, "", 1, 1, 0),
            GetView => new ViewAnswer(RumError.None, "", 1, 1, ViewAlone()),
            ListSnapshots => new SnapshotsAnswer(RumError.None, "", 1, 1, [snapshot]),
            GetSnapshotDuty => new SnapshotDutyAnswer(RumError.None, "", 1, 1, [], false, [], []),
            GetSnapshotExtras => new SnapshotExtrasAnswer(1, 1, [], []),
            _ => new CouncilAnswer(RumError.None, "", 1, 1),
        };
    }

    /// <summary>A cluster in which this silo holds every shard.</summary>
    public static ClusterView ViewAlone() => ViewOf(s_self with { Id = new SiloId(1) });

    /// <summary>A cluster whose only member holds every shard.</summary>
    public static ClusterView ViewOf(Member silo)
    {
        var shard = new ShardView(1, ShardState.Served, [new Replica(silo.Id, silo.Incarnation, ReplicaState.InSync)]);
        return new ClusterView(new Guid(1, 2, 3, new byte[8]), 1, 1, [silo], [shard, shard], 2);
    }
}
