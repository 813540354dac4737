using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Memory;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Congestion;

/// <summary>
/// Runs a <see cref="GridCell"/> with the real page clients and servers, in virtual time and at an MTU of 1,500. The
/// silos are the first end points, and the programs follow.
/// </summary>
internal sealed unsafe class GridWorld : IDisposable
{
    private const long Ms = 1_000_000;
    private const int Shards = 128,
        ReadPages = 4;

    private readonly GridCell _cell;
    private readonly SimulatedNetwork _network;
    private readonly SimulatedDriver[] _drivers;
    private readonly PageServer[] _silos;
    private readonly PageClient[] _programs;
    private readonly NativeRegion _image = new(Layout.PageSize);
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly PriorityQueue<int, long> _wakeUps = new();
    private readonly long[] _dueNs,
        _pages;
    private readonly int _pagesOutstanding;
    private DeterministicRandom _random = new(1);
    private long _bytes;
    private bool _isLoaded;

    public GridWorld(GridCell cell)
    {
        _cell = cell;
        _pagesOutstanding = Math.Min(256, Layout.PagesPerExtent / cell.Programs);
        _network = new SimulatedNetwork(
            1,
            new SimulatedNetworkOptions
            {
                MaxPayload = 1344,
                UsesLanding = false,
                InFlightMax = int.MaxValue,
                InboxMax = 8192,
                Link = new LinkSettings { Loss = cell.Loss },
            }
        );
        _network.Trace = Observe;
        _drivers = [.. Enumerable.Range(0, cell.Silos + cell.Programs).Select(_ => _network.CreateEndpoint())];
        _dueNs = [.. _drivers.Select(static _ => long.MaxValue)];
        _pages = new long[cell.Programs];
        _silos = [.. _drivers[..cell.Silos].Select(StartSilo)];
        ClusterView view = View();
        foreach (PageServer silo in _silos)
            _ = silo.SetViewAsync(view);
        var map = new ShardMap(view);
        _programs = [.. _drivers[cell.Silos..].Select(driver => StartProgram(driver, map))];
    }

    /// <summary>Starts all programs at once, lets them settle, and measures.</summary>
    public GridResult Measure()
    {
        Start();
        long pages = Math.Clamp(1_000 * _cell.Programs, 10_000, 40_000),
            ns = Math.Max(pages * Layout.PageSize * 8_000 / _cell.Megabits, _cell.SlowSilos ? 400 * Ms : 50 * Ms);
        return Measure(ns / 2, ns);
    }

    public void Start()
    {
        WritePagesToRead();
        SetQueue(_cell.QueueKiB);
        _isLoaded = true;
        for (int program = 0; program < _cell.Programs; program++)
        {
            for (int i = 0; i < _pagesOutstanding / (_cell.Reads ? ReadPages : 1); i++)
                Ask(program, i);
            Wake(_cell.Silos + program, _network.NowNs);
        }
    }

    public void SetQueue(int kiB)
    {
        var port = new SimulatedQueue(_cell.Megabits * 1_000_000L, kiB << 10);
        for (int silo = 0; silo < _cell.Silos; silo++)
        for (int program = _cell.Silos; program < _drivers.Length; program++)
            _network.SetQueue(_cell.Reads ? silo : program, _cell.Reads ? program : silo, port);
    }

    public GridResult Measure(long settlingNs, long ns)
    {
        Run(settlingNs);
        Array.Clear(_pages);
        _bytes = 0;
        Run(ns);
        foreach (PageClient program in _programs)
            program.CheckInvariants();
        double useful = (double)_pages.Sum() * Layout.PageSize * (_cell.Reads ? 1 : _cell.Copies);
        return new GridResult(_bytes * 8_000.0 / _cell.Megabits / ns, useful / _bytes, _pages.Min() / _pages.Average());
    }

    public void Dispose()
    {
        Array.ForEach(_programs, static program => program.Dispose());
        Array.ForEach(_silos, static silo => silo.Dispose());
        _network.Dispose();
        _image.Dispose();
    }

    private static SegmentHandle SegmentAt(int silo, ulong token) =>
        new(new SegmentId((ulong)silo + 1), token, new ShardId((ushort)silo), SegmentFlags.None);

    private PageServer StartSilo(SimulatedDriver driver)
    {
        var pool = new PagePoolOptions
        {
            CapacityBytes = (4L << 20) + ((80L << 20) * _cell.Copies / _cell.Silos),
            SegmentsMax = 16,
            ExtentsMax = 16,
        };
        return new PageServer(new Incarnation(0x1000 + (ulong)driver.Number), new PagePool(pool), [driver]);
    }

    private PageClient StartProgram(SimulatedDriver driver, ShardMap map)
    {
        var options = new PageClientOptions
        {
            ClockNs = () => _network.NowNs,
            Requests = 2 * _pagesOutstanding,
            AssembliesMax = _pagesOutstanding,
            RelayAfter = 0,
        };
        var program = new PageClient(options) { Session = new SessionId((ulong)driver.Number) };
        SiloRoute[] routes = [.. _silos.Select((it, i) => new SiloRoute(it.Incarnation, driver, _drivers[i].Address))];
        program.SetRoutes(new ClientRoutes(map, routes));
        return program;
    }

    private ClusterView View()
    {
        Member MemberOf(PageServer silo, int i) =>
            new(new SiloId((ushort)(i + 1)), $"silo{i}", silo.Incarnation, "", "", "", "", "", "", 1 << 30, i == 0);
        Member[] members = [.. _silos.Select(MemberOf)];
        Replica ReplicaAt(int i) =>
            new(members[i % members.Length].Id, members[i % members.Length].Incarnation, ReplicaState.InSync);
        ShardView ShardOf(int i) => new(1, ShardState.Served, [.. Enumerable.Range(i, _cell.Copies).Select(ReplicaAt)]);
        return new ClusterView(Guid.Empty, 1, 1, members, [.. Enumerable.Range(0, Shards).Select(ShardOf)], Shards);
    }

    private void WritePagesToRead()
    {
        for (int silo = 0; _cell.Reads && silo < _cell.Silos; silo++)
        {
            for (int page = 0; page < ReadPages; page++)
                Invariant.Check(_programs[0].TryWrite(SegmentAt(silo, 1), page, _image.Start, 0));
            Wake(_cell.Silos, _network.NowNs);
            while (_programs[0].Outstanding > 0)
                Run(Ms);
        }
    }

    private void Ask(int program, int request)
    {
        int silo = (program + request) % _cell.Silos,
            page = (program * _pagesOutstanding) + request;
        Invariant.Check(
            _cell.Reads
                ? _programs[program].TryRead(SegmentAt(silo, 0), 0, ReadPages, (ulong)request)
                : _programs[program].TryWrite(SegmentAt(silo, 1), page, _image.Start, (ulong)request)
        );
    }

    private void Observe(SimulatedEvent happened)
    {
        if (happened.Kind is not (SimulatedEventKind.Delivered or SimulatedEventKind.InboxFull))
            return;
        if (_cell.Reads == happened.To >= _cell.Silos)
            _bytes += happened.Bytes;
        Wake(happened.To, _network.NowNs);
    }

    private void Wake(int endPoint, long atNs)
    {
        if (atNs >= _dueNs[endPoint])
            return;
        if (_cell.SlowSilos && endPoint < _cell.Silos && atNs % (100 * Ms) >= 10 * Ms)
            atNs += (100 * Ms) - (atNs % (100 * Ms));
        // Without jitter, programs lock into a phase of the queue, as no real ones do.
        atNs += 1 + (long)_random.Below(4_000);
        if (atNs < _dueNs[endPoint])
            _wakeUps.Enqueue(endPoint, _dueNs[endPoint] = atNs);
    }

    private void Run(long ns)
    {
        for (long endNs = _network.NowNs + ns; _network.NowNs < endNs; )
        {
            long dueNs = _wakeUps.TryPeek(out int endPoint, out long first) ? first : long.MaxValue;
            _network.AdvanceTo(Math.Min(Math.Min(dueNs, _network.NextArrivalNs), endNs));
            if (dueNs > _network.NowNs || _dueNs[_wakeUps.Dequeue()] != dueNs)
                continue;
            _dueNs[endPoint] = long.MaxValue;
            if (endPoint >= _cell.Silos)
                PollProgram(endPoint - _cell.Silos);
            else if (_silos[endPoint].Poll(dueNs) > 0)
                Wake(endPoint, dueNs);
            if (!_drivers[endPoint].PrepareWait())
                Wake(endPoint, dueNs);
        }
    }

    private void PollProgram(int program)
    {
        PageClient client = _programs[program];
        foreach (PageCompletion end in _completions.AsSpan(0, client.Poll(_network.NowNs, _completions)))
        {
            Invariant.Check(end.Status == PageStatus.Ok);
            if (_isLoaded && (++_pages[program] % ReadPages == 0 || !_cell.Reads))
                Ask(program, (int)end.Cookie);
        }
        client.Submit();
        Wake(_cell.Silos + program, Math.Max(client.NextDeadlineNs, _network.NowNs));
    }
}
