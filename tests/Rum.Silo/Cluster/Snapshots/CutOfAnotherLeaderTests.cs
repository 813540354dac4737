using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// A leader that tries to cut a snapshot while another one has done it: it must leave the silos their cut.
/// </summary>
public sealed class CutOfAnotherLeaderTests
{
    [Fact]
    public async Task ASnapshotThatIsCutIsNotCutAgain()
    {
        // A silo that never answers, so that the leader goes on trying; it notes by which names it was asked.
        using var silo = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var cuts = new HashSet<ulong>();
        Task listening = NoteAsync(silo, cuts);
        var council = new Play(((IPEndPoint)silo.Client.LocalEndPoint!).ToString());
        await MembershipBench.RunAsync(council, async (membership, server) =>
        {
            var keeper = new SnapshotKeeper(
                new SnapshotOptions(null, TimeSpan.Zero, 1),
                council,
                server,
                membership,
                NullLogger.Instance
            );
            using var stop = new CancellationTokenSource();
            Task run = keeper.RunAsync(stop.Token);
            await MembershipBench.UntilAsync(() => Count(cuts) >= 2, "the leader tries again");
            council.IsCut = true;
            int asked = Count(cuts),
                lists = council.Lists;
            await MembershipBench.UntilAsync(() => council.Lists >= lists + 4, "the leader looks again");
            // One may have been under way.
            Assert.InRange(Count(cuts), asked, asked + 1);
            Assert.Equal(0, council.Failures);
            await stop.CancelAsync();
            await run;
        });
        silo.Close();
        await listening;
    }

    private static int Count(HashSet<ulong> cuts)
    {
        lock (cuts)
            return cuts.Count;
    }

    private static async Task NoteAsync(UdpClient silo, HashSet<ulong> cuts)
    {
        try
        {
            while (true)
            {
                FrameHeader header = MemoryMarshal.Read<FrameHeader>((await silo.ReceiveAsync()).Buffer);
                if (header.Type != FrameType.Cut)
                    continue;
                lock (cuts)
                    cuts.Add(header.Segment);
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // The test is over.
        }
    }

    /// <summary>A council that leads here, with one snapshot.</summary>
    private sealed class Play(string silent) : ICouncil
    {
        private int _lists,
            _failures;

        /// <summary>Whether another leader has cut it.</summary>
        public volatile bool IsCut;

        public int Lists => Volatile.Read(ref _lists);

        public int Failures => Volatile.Read(ref _failures);

        public bool LeadsHere => true;

        public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
        {
            if (request is ListSnapshots)
                Interlocked.Increment(ref _lists);
            if (request is CommandRequest { Command: FailSnapshot })
                Interlocked.Increment(ref _failures);
            var snapshot = new SnapshotInfo(
                1,
                "one",
                1,
                IsCut ? SnapshotState.Saving : SnapshotState.Cutting,
                "",
                0,
                0,
                0,
                0,
                [new SnapshotPart(new SiloId(2), "two", 1, false, 0, 0)]
            );
            return Task.FromResult(
                request switch
                {
                    CommandRequest { Command: Join } => MembershipBench.Joined,
                    SiloHeartbeat => new SiloHeartbeatAnswer(RumError.None, "", 1, 1, 0),
                    GetView => new ViewAnswer(RumError.None, "", 1, 1, View()),
                    ListSnapshots => new SnapshotsAnswer(RumError.None, "", 1, 1, [snapshot]),
                    _ => new CouncilAnswer(RumError.None, "", 1, 1),
                }
            );
        }

        private ClusterView View() =>
            MembershipBench.ViewOf(
                new Member(new SiloId(2), "two", new Incarnation(2), silent, "", "", "", "", "", 1 << 20, false)
            );
    }
}
