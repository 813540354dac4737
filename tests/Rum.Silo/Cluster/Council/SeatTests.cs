using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.Council;
using Rum.Silo.Logging;
using Rum.Silo.Paxos;
using Rum.Silo.Reporting;
using Rum.Silo.Storage;

namespace Rum.Cluster.Tests.Council;

/// <summary>Seats of a council without their silos, in a time of their own.</summary>
public abstract class SeatTests : IDisposable
{
    protected const int LeaseMs = 10_000;
    protected const long Second = 1_000_000_000;
    private const long Step = 10_000_000;

    private readonly List<Place> _places = [];
    private long _nowNs = Second;

    /// <summary>For how long silent sessions are kept; as it is when a seat starts.</summary>
    protected TimeSpan Grace { get; set; }

    /// <summary>How long the leader leaves expiry to session grains, of which there are none here.</summary>
    protected TimeSpan ExpiryGrace { get; set; }

    /// <summary>What silos report before they join; null as 0.1 silos do.</summary>
    private protected SiloFacts? Facts { get; set; }

    public void Dispose()
    {
        foreach (Place place in _places)
            place.End();
        GC.SuppressFinalize(this);
    }

    private protected static CommandRequest Opening(int number) =>
        new(default, new OpenSession((UInt128)number, "", "test", 0));

    private protected SessionId Open(Place place, int number)
    {
        var answer = Assert.IsType<CommandAnswer>(Ask(place, Opening(number)));
        return Assert.IsType<SessionResult>(answer.Result).Session;
    }

    private protected ClusterReport Report(Place place) =>
        ReportMapper.Report(Assert.IsType<StatusAnswer>(Ask(place, new Describe())).Status);

    private protected CouncilAnswer Ask(Place place, CouncilRequest request)
    {
        CouncilAnswer? answer = null;
        Assert.True(place.Seat.TryAsk(request, it => answer = it));
        Until(() => answer is not null, $"{place.Name} answers {request.GetType().Name}");
        return answer!;
    }

    /// <summary>Has whoever leads decide, and asks again as its clients do.</summary>
    private protected Result Decide(Command command)
    {
        for (long end = _nowNs + (20 * Second); ; Pass(Step))
        {
            Assert.True(_nowNs < end, $"Not within 20 s: {command.GetType().Name} is decided.");
            if (
                _places.Find(static place => place is { Away: false, Seat.LeadsHere: true }) is { } leader
                && Ask(leader, new CommandRequest(default, command))
                    is CommandAnswer { Result: { Error: not RumError.Pending } result }
            )
                return result;
        }
    }

    protected void Until(Func<bool> condition, string what)
    {
        for (long end = _nowNs + (20 * Second); !condition(); Pass(Step))
            Assert.True(_nowNs < end, $"Not within 20 s: {what}.");
    }

    protected void Pass(long ns)
    {
        for (long end = _nowNs + ns; _nowNs < end; _nowNs += Step)
        {
            foreach (Place place in _places)
                place.Turn(_nowNs);
        }
    }

    protected Place Found(int number = 1)
    {
        var place = new Place(this, number);
        CouncilStore.Create(place.Directory);
        place.Start();
        Until(() => place.Seat.LeadsHere, "the first seat leads");
        Offer(place, place);
        return place;
    }

    protected Place Join(Place first, int number)
    {
        var place = new Place(this, number);
        CouncilStore.Enroll(place.Directory, first.Seat.ClusterId, first.Seat.Generation);
        place.Start();
        Offer(first, place);
        return place;
    }

    private protected SiloId Offer(Place council, Place place)
    {
        var silo = new Member(
            default,
            place.Name,
            new Incarnation((ulong)(place.Number + (100 * place.Starts))),
            place.Name,
            "",
            "",
            "",
            "",
            "",
            64 << 20,
            false
        );
        if (Facts is not null)
            Ask(council, new SiloHeartbeat(default, silo.Incarnation, 0) { Facts = Facts });
        var joined = Assert.IsType<JoinResult>(
            Assert.IsType<CommandAnswer>(Ask(council, new CommandRequest(default, new Join(silo)))).Result
        );
        place.Seat.OwnSilo = joined.Silo;
        Ask(council, new CommandRequest(default, new OfferSeat(joined.Silo, silo.Incarnation, place.Seat.Seat)));
        return joined.Silo;
    }

    /// <summary>A silo's seat with its disk; messages of seats arrive at once.</summary>
    protected sealed class Place : ICouncilLink, IKeyedLink
    {
        private readonly TemporaryDirectory _directory = new();
        private readonly StringWriter _log = new();
        private readonly SeatTests _all;
        private readonly List<(string To, byte[] Message)> _held = [];
        private bool _hasHeld;

        public Place(SeatTests all, int number)
        {
            (_all, Number, Name) = (all, number, $"127.0.0.1:{number}");
            all._places.Add(this);
        }

        public int Number { get; }

        /// <summary>ip:port of its silo.</summary>
        public string Name { get; private set; }

        public string Own => Name;

        public IReadOnlyList<string> Silos =>
            KnowsSilos ? [.. _all._places.Where(place => place != this).Select(static place => place.Name)] : [];

        /// <summary>Whether its machines file has the others' current addresses.</summary>
        public bool KnowsSilos { get; set; } = true;

        /// <summary>An address to which its messages are lost.</summary>
        public string? CannotReach { get; set; }

        /// <summary>Addresses to which the next message waits for a handshake, which ends at the next look.</summary>
        public HashSet<string> LacksKeys { get; } = [];

        public string Directory => _directory.Path;

        public Disk Disk { get; } = new();

        internal CouncilLeader Seat { get; private set; } = null!;

        internal List<PaxosMessage> Sent { get; } = [];

        public HashSet<string> SentTo { get; } = [];

        public bool Away { get; set; }

        public int Starts { get; private set; }

        /// <summary>
        /// Whether its page thread lets it listen for other silos, which say nothing here: it misses them.
        /// </summary>
        public bool Listens { get; set; }

        public void Start()
        {
            Starts++;
            ILogger log = new LineLoggerProvider(
                _log,
                LogLevel.Information,
                json: false,
                TimeProvider.System
            ).CreateLogger("");
            Seat = new CouncilLeader(
                new BrittleStore(CouncilStore.Open(Directory, static _ => { }), Disk),
                LeaseMs,
                () => _all._nowNs,
                log,
                static defect => Assert.Fail(defect.ToString()),
                this,
                drive: new SeatDrive((ulong)Number, new Random(Number).Next)
            )
            {
                LeaseGrace = _all.Grace,
                ExpiryGrace = _all.ExpiryGrace,
            };
        }

        /// <summary>Its process ends, and begins again at an address from its directory.</summary>
        public void Restart(string name)
        {
            Seat.Dispose();
            Name = name;
            Start();
        }

        public int Said(string text) => _log.ToString().Split(text).Length - 1;

        public void Turn(long nowNs)
        {
            if (Seat is null || Away)
                return;
            if (Listens)
                Seat.TakeSign(new SiloSign(Seat.OwnSilo, default, 0));
            while (Seat.DriveNs <= nowNs)
            {
                while (Seat.Drive())
                {
                    // What was written is durable at once.
                }
            }
        }

        public void Send(string to, ReadOnlySpan<byte> message)
        {
            Sent.Add(PaxosCodec.Decode(message)!.Message);
            SentTo.Add(to);
            if (LacksKeys.Contains(to) && !_held.Exists(held => held.To == to))
            {
                _held.Add((to, message.ToArray()));
                _hasHeld = true;
                return;
            }
            if (LacksKeys.Contains(to))
                Look();
            Deliver(to, message);
        }

        public bool TakeHeld() => Interlocked.Exchange(ref _hasHeld, false);

        public void Look()
        {
            foreach ((string to, byte[] message) in _held)
            {
                LacksKeys.Remove(to);
                Deliver(to, message);
            }
            _held.Clear();
        }

        public void End()
        {
            Seat?.Dispose();
            _directory.Dispose();
        }

        public void Dispose()
        {
            // As the link that its seat has taken over.
        }

        private void Deliver(string to, ReadOnlySpan<byte> message)
        {
            if (to != CannotReach && _all._places.Find(place => place.Name == to) is { Away: false } other)
                other.Seat.Deliver(message);
        }
    }
}
