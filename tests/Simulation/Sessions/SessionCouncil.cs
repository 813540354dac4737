using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;
using Rum.Simulation.Cluster;
using Rum.Simulation.Paxos;
using static Rum.Simulation.Sessions.SessionNetwork;

namespace Rum.Simulation.Sessions;

/// <summary>The shipped council on the first three nodes, asked through the shipped codecs.</summary>
internal sealed class SessionCouncil(SessionNetwork network, Random random)
{
    private const int Voters = 3;
    private static readonly Guid ClusterId = new("00000000-0000-0000-0000-000000000001");
    private static readonly string[] Addresses = ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"];

    private readonly List<CouncilLeader> _seats = [];
    private readonly long[] _wakesNs = new long[Voters];
    private readonly byte[] _buffer = new byte[RequestCodec.BytesMax];

    /// <summary>When each expiry was committed.</summary>
    public Dictionary<SessionId, long> ExpiredNs { get; } = [];

    public bool RunsOrleans { get; set; } = true;

    public long Elections => _seats.Sum(static it => it.Counters.Elections) - 1;

    public void Start(long graceNs, long fallbackNs, SeatDefect defect)
    {
        foreach (int node in Enumerable.Range(0, Voters))
        {
            ulong seat = (ulong)node + 1;
            var disk = new SimulatedDisk(node == 0 ? CouncilStore.Newborn(ClusterId, 1, seat, shards: 16) : null);
            var store = new SeatStore(new SeatDisk(ClusterId, 1, seat, disk), random)
            {
                IsFull = static () => false,
                Opens = static () => throw new InvalidOperationException("no disk fails here"),
            };
            _seats.Add(
                new CouncilLeader(
                    store,
                    CouncilMachine.DefaultLeaseMs,
                    () => network.ClockOf(node),
                    NullLogger.Instance,
                    static failure => Assert.Fail(failure.ToString()),
                    new Link(this, node),
                    drive: new SeatDrive(seat, random.Next) { Applied = NoteExpiries, Defect = defect }
                )
                {
                    LeaseGrace = TimeSpan.FromMilliseconds(graceNs / Millisecond),
                    ExpiryGrace = TimeSpan.FromMilliseconds(fallbackNs / Millisecond),
                    SessionsAreWatched = () => RunsOrleans,
                }
            );
            Drive(node);
            string at = Addresses[node];
            var silo = new Member(default, at, new Incarnation(seat), at, "", "", "", "", "", 64 << 20, false);
            _seats[node].OwnSilo = ((JoinResult)Decide(new Join(silo))).Silo;
            Decide(new OfferSeat(_seats[node].OwnSilo, silo.Incarnation, seat));
        }
        network.Run(3 * Second);
    }

    /// <summary>Lets time pass until the command is committed.</summary>
    public Result Decide(Command command)
    {
        Result? result = null;
        for (int attempt = 0; result is null; attempt++)
        {
            Assert.True(attempt < 200, $"{command} is not committed");
            Ask(Programs, new CommandRequest(default, command), it => result = (it as CommandAnswer)?.Result);
            network.Run(50 * Millisecond);
        }
        return result;
    }

    /// <summary>Asks any voter that believes that it leads. The answer may come never, or twice.</summary>
    public void Ask(int from, CouncilRequest request, Action<CouncilAnswer> answer)
    {
        int to = random.Next(_seats.Count);
        for (int i = 0; i < Voters && !_seats[to].LeadsHere; i++)
            to = (to + 1) % _seats.Count;
        Assert.True(RequestCodec.TryDecode(_buffer.AsSpan(0, RequestCodec.Encode(_buffer, request)), out var decoded));
        network.Send(from, to, () =>
        {
            _seats[to].TryAsk(decoded, Reply);
            Drive(to);
        });

        void Reply(CouncilAnswer sent)
        {
            Assert.True(AnswerCodec.TryDecode(_buffer.AsSpan(0, AnswerCodec.Encode(_buffer, sent)), out var received));
            network.Send(to, from, () => answer(received));
        }
    }

    private void NoteExpiries(ulong decree, byte[] value)
    {
        foreach (Expire expire in BatchCodec.Decode(value)!.Select(static it => it.Command).OfType<Expire>())
            ExpiredNs.TryAdd(expire.Session, network.NowNs);
    }

    private void Post(int from, int to, byte[] message) => network.Send(from, to, () =>
        {
            _seats[to].Deliver(message);
            Drive(to);
        });

    private void Drive(int node)
    {
        CouncilLeader seat = _seats[node];
        for (bool isDue = seat.DriveNs <= network.ClockOf(node); isDue; )
            isDue = seat.Drive();
        long wakeNs = network.NowNs + Math.Clamp(seat.DriveNs - network.ClockOf(node), Millisecond, Second);
        if (_wakesNs[node] > network.NowNs && _wakesNs[node] <= wakeNs)
            return;
        _wakesNs[node] = wakeNs;
        network.After(wakeNs - network.NowNs, node, () => Drive(node));
    }

    private sealed class Link(SessionCouncil council, int node) : ICouncilLink
    {
        public string Own => Addresses[node];

        public void Send(string to, ReadOnlySpan<byte> message) =>
            council.Post(node, Array.IndexOf(Addresses, to), message.ToArray());

        public void Dispose()
        {
            // It has no socket.
        }
    }
}
