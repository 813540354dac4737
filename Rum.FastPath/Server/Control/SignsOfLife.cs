using Rum.Core;
using Rum.Core.Sessions;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// A silo's signs of life: given by the thread that serves pages, so that what is heard is what matters. They go over
/// the first driver, by which silos reach each other, and to the own sink. A sign also proves that its silo receives:
/// it counts the signs that have arrived there. A silo that gets none, as one that is no voter, asks for answers.
/// </summary>
internal sealed unsafe class SignsOfLife(ServerPort port, Incarnation incarnation, IControlSink? sink)
{
    private Voter[] _to = [];
    private SiloId _silo;
    private ulong _progress;

    // Never 0, which earlier releases send.
    private ulong _received = 1;
    private bool _gotSign;

    /// <summary>When the next one is due, <see cref="long.MaxValue"/> while none are given.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    /// <summary>The control plane runs: the next sign says so. Any thread.</summary>
    public void CountProgress() => Interlocked.Increment(ref _progress);

    /// <summary>Gives signs to these peers from now on.</summary>
    public void Start(SiloId silo, PeerAddress[] peers, long nowNs)
    {
        (_silo, _to) = (silo, Array.ConvertAll(peers, peer => Find(peer) ?? new Voter(peer)));
        DueNs = Math.Min(DueNs, nowNs);
    }

    /// <summary>There is nobody who could miss this silo.</summary>
    public void Stop() => DueNs = long.MaxValue;

    /// <summary>Gives the sign that is due.</summary>
    public void Give(uint generation, long nowNs, ref PageServerCounters counters)
    {
        // Where the driver pushes back: as soon as it doesn't.
        if (!port.IsEmpty)
            return;
        DueNs = nowNs + ObservedClock.LookNs;
        ulong progress = Volatile.Read(ref _progress);
        ushort delayMs = DelayMs(nowNs);
        sink?.TakeSign(new SiloSign(_silo, incarnation, progress) { DelayMs = delayMs });
        foreach (Voter voter in _to)
        {
            if (port.IsFull && !port.Flush())
                break;
            var heartbeat = (HeartbeatFrame*)port.Begin(FrameType.Sign);
            heartbeat->Header.Generation = generation;
            heartbeat->Header.Incarnation = incarnation.Value;
            heartbeat->Silo = _silo.Value;
            heartbeat->Role = (uint)((sink as ISeatHolder)?.Role ?? SeatRole.None);
            heartbeat->ControlProgress = progress;
            heartbeat->HeartbeatsReceived = _received;
            heartbeat->WantsReply = _gotSign ? 0UL : 1UL;
            heartbeat->DelayMs = delayMs;
            heartbeat->SentNs = nowNs;
            heartbeat->EchoNs = (nowNs + voter.ClockOffsetNs) ?? 0;
            voter.ClockOffsetNs = null;
            port.Add(voter.Address, null);
        }
        port.Flush();
        _gotSign = false;
        counters.SignsGiven++;
    }

    /// <summary>Another silo's sign has come, or the answer to one, which is a sign without an incarnation.</summary>
    public void Handle(
        ServerPort from,
        PeerAddress peer,
        HeartbeatFrame* heartbeat,
        long nowNs,
        ref PageServerCounters counters
    )
    {
        _received++;
        Voter? voter = Find(peer);
        if (heartbeat->EchoNs != 0)
            voter?.Delay.Add(nowNs - heartbeat->EchoNs, nowNs);
        if (heartbeat->SentNs != 0)
            voter?.ClockOffsetNs = heartbeat->SentNs - nowNs;
        if (heartbeat->Silo > ushort.MaxValue || heartbeat->Header.Incarnation == 0)
            return;
        _gotSign = true;
        counters.SignsHeard++;
        sink?.TakeSign(
            new SiloSign(
                new SiloId((ushort)heartbeat->Silo),
                new Incarnation(heartbeat->Header.Incarnation),
                heartbeat->ControlProgress
            )
            {
                Received = heartbeat->HeartbeatsReceived,
                Role = (SeatRole)heartbeat->Role,
                DelayMs = heartbeat->DelayMs,
            }
        );
        if (heartbeat->WantsReply == 0)
            return;
        (uint generation, long sentNs) = (heartbeat->Header.Generation, heartbeat->SentNs);
        var reply = (HeartbeatFrame*)from.Begin(FrameType.Sign);
        reply->Header.Generation = generation;
        reply->EchoNs = sentNs;
        from.Add(peer, null);
    }

    // The least, because one slow voter delays the round trips of every silo.
    private ushort DelayMs(long nowNs)
    {
        long least = long.MaxValue;
        foreach (Voter voter in _to)
            least = Math.Min(least, voter.Delay.DelayNs(nowNs) ?? long.MaxValue);
        return least == long.MaxValue ? default : ushort.CreateSaturating(least / 1_000_000);
    }

    private Voter? Find(PeerAddress peer)
    {
        foreach (Voter voter in _to)
        {
            if (voter.Address == peer)
                return voter;
        }
        return null;
    }

    private sealed class Voter(PeerAddress address)
    {
        public PeerAddress Address => address;

        public RoundTripDelay Delay { get; } = new();

        /// <summary>Its clock minus this one, by its last sign; null once that has been echoed.</summary>
        public long? ClockOffsetNs { get; set; }
    }
}
