using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.Council;
using Rum.Silo.Reporting;
using Rum.Silo.Storage;

namespace Rum.Cluster.Tests.Council;

/// <summary>Since when a silo is silent, while the council and its leader change; in a time of their own.</summary>
public sealed class SilenceAcrossLeadersTests : IDisposable
{
    private const long Second = 1_000_000_000,
        Step = 50_000_000;

    private readonly List<Place> _places = [];
    private long _nowNs = Second;

    public void Dispose()
    {
        foreach (Place place in _places)
            place.End();
    }

    [Fact]
    public void ADeadSiloStaysSilentAndItsTimeGoesOn()
    {
        for (int i = 1; i <= 4; i++)
            Start(i);
        Until(
            () => Report().Council.Count(static seat => seat.Role != "candidate" && seat.Behind == 0) == 3,
            "three seats are the council"
        );
        ClusterReport before = Report();
        Place dead = _places.Find(place =>
            place != Leader && before.Council.Any(seat => seat.Endpoint == place.Name && seat.Role != "candidate")
        )!;
        dead.Away = true;
        long since = _nowNs;

        // Its seat is given to another silo after a while: the council is another one then, and its leader leads anew.
        for (int seconds = 2; seconds <= 15; seconds++)
        {
            Until(() => _nowNs >= since + (seconds * Second), "time passes");
            SiloReport silo = Report().Silos.Single(one => one.Name == dead.Name);
            Assert.Equal("silent", silo.State);
            Assert.InRange(silo.SilentSeconds, seconds - 0.5, seconds + 1);
        }
        Assert.DoesNotContain(Report().Council, seat => seat.Endpoint == dead.Name && seat.Role != "candidate");

        Place leader = Leader;
        leader.Away = true;
        Until(() => _places.Any(static place => !place.Away && place.Seat.LeadsHere), "another seat leads");
        SiloReport still = Report().Silos.Single(one => one.Name == dead.Name);
        Assert.InRange(
            still.SilentSeconds,
            ((_nowNs - since) / (double)Second) - 0.5,
            ((_nowNs - since) / (double)Second) + 1
        );
        Assert.All(Report().Silos.Where(one => one.Name != dead.Name && one.Name != leader.Name), static one =>
            Assert.Equal("up", one.State)
        );
    }

    private Place Leader => _places.Find(static place => !place.Away && place.Seat.LeadsHere)!;

    private void Start(int number)
    {
        Place? first = _places.FirstOrDefault();
        var place = new Place(_places, number);
        if (first is null)
            CouncilStore.Create(place.Directory);
        else
            CouncilStore.Enroll(place.Directory, first.Seat.ClusterId, first.Seat.Generation);
        place.Start(() => _nowNs);
        if (first is null)
            Until(() => place.Seat.LeadsHere, "the first seat leads");
        var silo = new Member(
            default,
            place.Name,
            new Incarnation((ulong)number),
            place.Name,
            "",
            "",
            "",
            "",
            "",
            64 << 20,
            false
        );
        place.Seat.OwnSilo = place.Silo = Assert
            .IsType<JoinResult>(Assert.IsType<CommandAnswer>(Ask(new CommandRequest(default, new Join(silo)))).Result)
            .Silo;
        Ask(new CommandRequest(default, new OfferSeat(place.Silo, silo.Incarnation, place.Seat.Seat)));
    }

    private ClusterReport Report() => ReportMapper.Report(Assert.IsType<StatusAnswer>(Ask(new Describe())).Status);

    private CouncilAnswer Ask(CouncilRequest request)
    {
        CouncilAnswer? answer = null;
        bool asked = false;
        Until(
            () =>
            {
                if (answer is { Error: RumError.NotLeader })
                    (answer, asked) = (null, false);
                if (!asked && Leader is { } leader)
                    asked = leader.Seat.TryAsk(request, it => answer = it);
                return answer is { Error: not RumError.NotLeader };
            },
            $"{request.GetType().Name} is answered"
        );
        return answer!;
    }

    private void Until(Func<bool> condition, string what)
    {
        for (long end = _nowNs + (30 * Second); !condition(); Pass())
            Assert.True(_nowNs < end, $"Not within 30 s: {what}.");
    }

    // Each silo gives its signs to every seat, its own among them.
    private void Pass()
    {
        _nowNs += Step;
        foreach (Place from in _places.Where(static place => !place.Away && place.Silo.Value != 0))
        foreach (Place to in _places.Where(static place => !place.Away && place.Seat is not null))
            to.Seat.TakeSign(new SiloSign(from.Silo, new Incarnation((ulong)from.Number), (ulong)_nowNs));
        foreach (Place place in _places)
            place.Turn(_nowNs);
    }

    /// <summary>A silo's seat; messages of seats arrive at once.</summary>
    private sealed class Place : ICouncilLink
    {
        private readonly TemporaryDirectory _directory = new();
        private readonly List<Place> _all;

        public Place(List<Place> all, int number)
        {
            (_all, Number) = (all, number);
            all.Add(this);
        }

        public int Number { get; }

        public SiloId Silo { get; set; }

        public string Name => $"127.0.0.1:{Number}";

        public string Own => Name;

        public string Directory => _directory.Path;

        public CouncilLeader Seat { get; private set; } = null!;

        public bool Away { get; set; }

        public void Start(Func<long> nowNs) =>
            Seat = new CouncilLeader(
                CouncilStore.Open(Directory, static _ => { }),
                10_000,
                nowNs,
                NullLogger.Instance,
                static defect => Assert.Fail(defect.ToString()),
                this,
                drive: new SeatDrive((ulong)Number, new Random(Number).Next)
            );

        public void Turn(long nowNs)
        {
            if (Seat is null || Away)
                return;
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
            if (_all.Find(place => place.Name == to) is { Away: false, Seat: not null } other)
                other.Seat.Deliver(message);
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
    }
}
