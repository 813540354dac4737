using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using static Rum.Simulation.Sessions.SessionNetwork;

namespace Rum.Simulation.Sessions;

/// <summary>Programs send heartbeats, pause and die, while grains, silos and links fail.</summary>
internal sealed class SessionWorld
{
    private const long FallbackNs = 2 * Second,
        LeaseNsMax = 3 * Second,
        FaultNsMax = 4 * Second;

    private readonly Random _random;
    private readonly SessionNetwork _network;
    private readonly List<Client> _clients = [];
    private readonly long _graceNs;

    public SessionWorld(int seed, SeatDefect defect = SeatDefect.None, bool hasFallback = true)
    {
        _random = new Random(seed);
        _network = new SessionNetwork(_random);
        _graceNs = _random.Next(3) * Second;
        Council = new SessionCouncil(_network, _random);
        Grains = new SessionActivations(_network, Council);
        Council.Start(_graceNs, hasFallback ? FallbackNs : 3600 * Second, defect);
    }

    public SessionCouncil Council { get; }

    public SessionActivations Grains { get; }

    /// <summary>Returns what went wrong.</summary>
    public List<string> Run()
    {
        for (int i = 0; i < 6; i++)
            Open();
        _network.IsLossy = true;
        for (int i = 0; i < 20; i++)
        {
            _network.Run(_random.NextInt64(1500 * Millisecond));
            InjectFault();
        }
        _network.Heal();
        Council.RunsOrleans = true;
        _network.Run(FaultNsMax + (2 * Second));

        // From here on nothing fails, so only a grain is quick enough.
        Client last = Open();
        _network.Run(last.LeaseNs);
        last.SilentUntilNs = long.MaxValue;
        _network.Run(last.LeaseNs + _graceNs + (100 * Millisecond));
        List<string> wrong = Council.ExpiredNs.ContainsKey(last.Session) ? [] : ["a grain was late"];
        _network.Run(LeaseNsMax + FallbackNs);
        wrong.AddRange(_clients.Select(Check).OfType<string>());

        foreach (Client client in _clients)
            Council.Decide(new CloseSession(client.Session));
        _network.Run(LeaseNsMax + Second);
        return Grains.Count == 0 ? wrong : [.. wrong, "an activation outlives its session"];
    }

    private string? Check(Client it)
    {
        if (!Council.ExpiredNs.TryGetValue(it.Session, out long expiredNs))
            return it.SilentUntilNs == long.MaxValue ? $"dead {it.Session} stays" : null;
        long earlyNs = it.AnsweredNs + it.LeaseNs + _graceNs - expiredNs;
        return earlyNs > 0 ? $"live {it.Session} expired {earlyNs / Millisecond} ms early" : null;
    }

    private Client Open()
    {
        int leaseMs = _random.Next(1000, (int)(LeaseNsMax / Millisecond));
        long askedNs = _network.NowNs;
        var opened = (SessionResult)Council.Decide(new OpenSession((uint)_clients.Count + 1, "", "program", leaseMs));
        var client = new Client(opened.Session, leaseMs * Millisecond) { AnsweredNs = askedNs };
        _clients.Add(client);
        Beat(client);
        return client;
    }

    private void Beat(Client client)
    {
        _network.After(client.LeaseNs / 3, Programs, () => Beat(client));
        long sentNs = _network.NowNs;
        if (sentNs < client.SilentUntilNs)
            return;
        int silo = _random.Next(Programs);
        CouncilRequest request = Council.RunsOrleans
            ? new CountHeartbeats([client.Session])
            : new Heartbeat(client.Session);
        _network.Send(Programs, silo, () => Council.Ask(silo, request, Take));

        void Take(CouncilAnswer answer)
        {
            if (
                answer
                is { Error: not RumError.None }
                    or StandingsAnswer { Standings: [{ Phase: SessionPhase.Expired }] }
            )
                return;
            client.AnsweredNs = Math.Max(client.AnsweredNs, sentNs);
            if (answer is StandingsAnswer { GrainsHost: true } counted)
                Grains.Deliver(silo, client.Session, counted.Standings[0]);
        }
    }

    private void InjectFault()
    {
        Client client = _clients[_random.Next(_clients.Count)];
        (int silo, int other) = (_random.Next(Programs), _random.Next(Programs));
        long forNs = _random.NextInt64(FaultNsMax);
        switch (_random.Next(10))
        {
            case 0:
                client.SilentUntilNs = long.MaxValue;
                break;
            case 1:
                client.SilentUntilNs = Math.Max(client.SilentUntilNs, _network.NowNs + forNs);
                break;
            case 2:
                _network.Pause(silo, forNs);
                break;
            case 3:
                _network.Cut(silo, other, forNs);
                break;
            case 4:
                foreach (int peer in Enumerable.Range(0, Programs).Where(it => it != silo))
                {
                    _network.Cut(silo, peer, forNs);
                    _network.Cut(peer, silo, forNs);
                }
                break;
            case 5:
                Grains.Crash(silo);
                break;
            case 6:
                Grains.Migrate(client.Session, silo);
                break;
            case 7:
                Council.RunsOrleans = !Council.RunsOrleans;
                for (int i = 0; i < Programs && !Council.RunsOrleans; i++)
                    Grains.Crash(i);
                break;
            default:
                Grains.Misdirect(silo, client.Session, other);
                break;
        }
    }

    private sealed record Client(SessionId Session, long LeaseNs)
    {
        /// <summary>When it sent the last heartbeat that was answered.</summary>
        public long AnsweredNs { get; set; }

        public long SilentUntilNs { get; set; }
    }
}
