using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Replicas;

/// <summary>
/// Silos with several copies of each page, and clients that write to them and read beside the writers, over a bad
/// network, while silos crash, restart at once, stand still, are taken for dead wrongly, drain and come back, and
/// writers die or are cut off and others take over. All from one seed, in virtual time; the council decides at once,
/// and everybody hears of it late. After every eighth step it is looked up whether each replica in sync has what was
/// acknowledged.
/// </summary>
internal sealed class ReplicaSimulation : IDisposable
{
    private const int RingShards = 8;

    private const long LimitNs = 120_000_000_000;

    // What is broken often hangs, too, and that isn't what is looked for.
    private const long BrokenLimitNs = 5_000_000_000;

    private readonly World _world;
    private readonly SimulatedNetwork _network;
    private readonly SimulatedCouncil _council;
    private readonly List<SimulatedSilo> _silos = [];
    private readonly BrokenReplica _broken;
    private readonly ClientViews _views;
    private readonly ReplicaChecks _checks;
    private readonly Writers _writers;
    private readonly SiloFaults _faults;
    private readonly List<Succession> _segments = [];
    private ulong _published;
    private long _steps;

    public ReplicaSimulation(int seed, BrokenReplica broken = BrokenReplica.None, bool relays = true)
    {
        _broken = broken;
        var link = new LinkSettings
        {
            Loss = 0.05,
            Duplication = 0.03,
            Reordering = 0.1,
            Corruption = 0.01,
            ReorderDelayNs = new Random(seed).Next(100_000, 30_000_000),
            DelayNsMin = 5_000,
            DelayNsMax = 200_000,
        };
        _network = new SimulatedNetwork(
            (ulong)seed,
            new SimulatedNetworkOptions
            {
                MaxPayload = seed % 3 == 0 ? 1344 : Layout.PageSize,
                Link = link,
                UsesLanding = seed % 2 == 0,
            }
        );
        _world = new World(seed, _network);
        _council = new SimulatedCouncil(_world, RingShards) { Decided = Decided };
        int silos = _world.Random.Next(3, 6);
        int copies = _world.Random.Next(2, 4);
        _views = new ClientViews(_world, _council, broken, relays);
        _checks = new ReplicaChecks(_council, _silos);
        _writers = new Writers(_world, _council, _views, _checks, copies);
        _faults = new SiloFaults(_world, _council, _silos, _views, broken, copies);
        Broken network = broken.HasFlag(BrokenReplica.RelayAnswersItself)
            ? new Broken { Silo = static driver => new AnswersForOthers(driver) }
            : Broken.Nothing;
        for (int i = 0; i < silos; i++)
        {
            _silos.Add(
                new SimulatedSilo(_world, _council, $"silo{i}", network)
                {
                    Defect =
                        broken.HasFlag(BrokenReplica.TrimForgets) ? ReplicaDefect.TrimForgetsItsVersion
                        : broken.HasFlag(BrokenReplica.LearnerTakesNoToken) ? ReplicaDefect.LearnerTakesNoToken
                        : ReplicaDefect.None,
                    KeepsIdentity = broken.HasFlag(BrokenReplica.RestartKeepsIdentity),
                    OldPages = new SimulatedOldPages(_world) { Lies = broken.HasFlag(BrokenReplica.OldPagesLie) },
                }
            );
            _silos[i].Start();
        }

        while (_council.Machine.View.Members.Count < silos)
            Step();
        for (int i = 0; i < 2; i++)
            _segments.Add(_writers.Create((UInt128)(i + 1)));
    }

    /// <inheritdoc cref="Writers.Changes"/>
    public (long Successions, long Levelled) Changes => _writers.Changes;

    public EventTrace Trace => _world.Trace;

    /// <summary>Pages that silos learned out of what they had in earlier lives.</summary>
    public long Recalled => _silos.Sum(static silo => silo.Recalled);

    /// <summary>Requests of writers that went through another silo than their own.</summary>
    public long Relayed { get; private set; }

    /// <summary>Runs until every client has done its operations, and everything is quiet and looked through.</summary>
    public long Run(int operations)
    {
        foreach (Succession segment in _segments)
            segment.Writer.Operations = operations;
        while (!_segments.TrueForAll(static segment => segment.Writer.Done && segment.Opening == null))
        {
            if (_network.NowNs > (_broken == BrokenReplica.None ? LimitNs : BrokenLimitNs))
                throw new SimulationException($"hangs: {string.Join("; ", _segments)}; {_checks.Shards()}");
            if (
                !_faults.IsCalm
                && _segments.TrueForAll(static segment => segment.Writer.Operations == 0 && segment.Opening == null)
            )
                _faults.BeCalm();
            if (!_faults.IsCalm)
            {
                if (_world.Random.Next(400) == 0)
                    _writers.Succeed(_segments[_world.Random.Next(_segments.Count)]);
                _faults.Step();
            }
            Step();
        }
        Settle();
        _checks.CheckEqual(_segments);
        Relayed = _segments.Sum(static segment => segment.Writer.Client.Counters.Relayed);
        return _network.NowNs;
    }

    /// <summary>
    /// Lets a writer work for so long beside a bad link, then mends it and lets the run end. Returns whether all
    /// operations were done before, and what of them went through another silo.
    /// </summary>
    public (bool Done, long Relayed) WorkWithBadLink(Cut cut, int operations, long forNs)
    {
        _faults.BeCalm();
        Succession segment = _segments[0];
        SimulatedClient writer = segment.Writer;
        Replica backup = ReplicaChecks.ReplicasOf(_council.Machine.View, writer.Handle, SimulatedClient.PageAt(0))[^1];
        int silo = _checks.HolderOf(backup)!.Number,
            client = _views.EndpointOf(writer.Client);
        if (cut != Cut.Back)
            _network.Block(client, silo);
        if (cut != Cut.There)
            _network.Block(silo, client);
        writer.Operations = operations;
        for (long end = _network.NowNs + forNs; _network.NowNs < end && !writer.Done; )
            Step();
        (bool, long) result = (writer.Done, writer.Client.Counters.Relayed);
        _network.Unblock(client, silo);
        _network.Unblock(silo, client);
        for (long end = _network.NowNs + 200_000_000; writer.Client.Counters.SilosRelayed > 0; Step())
        {
            if (_network.NowNs > end)
                throw new SimulationException("the link is there again, and frames go through another silo still");
            writer.Operations = 10;
        }
        Run(operations: 50);
        return result;
    }

    public void Dispose()
    {
        foreach (Succession segment in _segments)
            segment.Dispose();
        foreach (SimulatedSilo silo in _silos)
            silo.Dispose();
        _network.Dispose();
    }

    /// <summary>Has all silos back, and waits until every shard has its copies in sync.</summary>
    private void Settle()
    {
        long limit = _network.NowNs + 20_000_000_000;
        while (true)
        {
            bool back = true;
            foreach (SimulatedSilo silo in _silos)
            {
                Member? member = _council.Machine.View.Members.FirstOrDefault(m => m.Name == silo.Name);
                back &= silo.Up && member!.Incarnation == silo.Life && member.State == MemberState.Up;
                if (member!.State is MemberState.Silent && silo.Up && member.Incarnation == silo.Life)
                    _council.Apply(default, new Resume(member.Id, member.Incarnation));
                if (member.State is MemberState.Draining)
                    _council.Apply(default, new Drain(member.Id, On: false));
                if (member.State is MemberState.Left && silo.Up && member.Incarnation == silo.Life)
                {
                    silo.Kill();
                    silo.Start();
                    if (silo.Life == member.Incarnation)
                        throw new Pages.SimulationException(
                            $"does not heal: {silo.Name} says again that it is who has left"
                        );
                }
            }
            var status = ((StatusAnswer)_council.Machine.Query(new Describe())).Status;
            if (back && status.Learning == 0 && status.Incomplete == 0 && status.Members.All(m => m.ToDrop == 0))
                return;
            if (_network.NowNs > limit)
                throw new Pages.SimulationException(
                    $"does not heal: {_checks.Shards()}; {status.Learning} learning, {status.Incomplete} incomplete"
                );
            Step();
        }
    }

    private void Decided()
    {
        ClusterView view = _council.Machine.View;
        if (view.Decree > _published)
        {
            _published = view.Decree;
            _world.Note("council", _checks.Shards());
            foreach (SimulatedSilo silo in _silos)
                silo.SendView(view);
            _views.Publish(view, _segments.SelectMany(static segment => segment.Clients));
        }
        foreach (SimulatedSilo silo in _silos)
            silo.FetchDrops();
    }

    private void Step()
    {
        _world.RunDue();
        foreach (SimulatedSilo silo in _silos)
            silo.Poll();
        foreach (Succession segment in _segments)
            segment.Step(_network.NowNs);
        foreach (SimulatedSilo silo in _silos)
            silo.Poll();
        if (++_steps % 8 == 0)
            _checks.Check(_segments);
        long next = Math.Min(_network.NextArrivalNs, _world.NextNs);
        foreach (SimulatedSilo silo in _silos)
            next = Math.Min(next, silo.NextNs);
        foreach (Succession segment in _segments)
            next = Math.Min(next, segment.NextDeadlineNs);
        _network.AdvanceTo(Math.Clamp(next, _network.NowNs + 2_000, _network.NowNs + 1_000_000));
    }
}
