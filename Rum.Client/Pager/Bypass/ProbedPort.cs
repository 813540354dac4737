using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;

namespace Rum.Pager.Bypass;

/// <summary>
/// A port with its paths to the silos. Its driver has one user at a time: the page client while a route names it, which
/// probes as it polls, and otherwise the thread that calls <see cref="Attend"/>. Any thread.
/// </summary>
/// <param name="port">The port.</param>
/// <param name="changed">Called when routes should be made again; must neither block nor allocate.</param>
internal sealed class ProbedPort(IBypassPort port, Action changed) : IDisposable
{
    // For paths that have failed before, and are tried again and again.
    private const long RetryRoundNs = 300_000_000;

    private readonly Lock _gate = new();
    private PathProber? _prober;
    private LentDriver? _lent;
    private bool _recalled, // the newest routes do not name _lent
        _attended; // Attend has the driver
    private Member[] _silos = [];
    private Dictionary<ulong, PeerAddress> _discovered = [];

    public IBypassPort Port => port;

    /// <summary>Whether the page client has a driver that will never work again.</summary>
    public bool IsHungUp
    {
        get
        {
            lock (_gate)
                return !_recalled && _lent is { IsReturned: false, Disconnected: true };
        }
    }

    /// <summary>Whether a path is proven, and the page client does not have the driver.</summary>
    public bool HasUnusedPath
    {
        get
        {
            lock (_gate)
                return _lent is null or { IsReturned: true }
                    && _silos.Any(silo => PathTo(silo.Incarnation) is { State: PathState.Proven });
        }
    }

    /// <summary>These are the silos to reach from now on.</summary>
    public void Follow(Member[] silos)
    {
        lock (_gate)
        {
            _silos = silos;
            LayPaths();
        }
    }

    /// <summary>How the path to a silo stands; null: there is none.</summary>
    public PathState? StateOf(Incarnation silo)
    {
        lock (_gate)
            return PathTo(silo)?.State;
    }

    /// <summary>A route over a proven path, which lends the driver; null: none can be given now.</summary>
    public SiloRoute? RouteTo(Incarnation silo)
    {
        lock (_gate)
        {
            if (_attended || PathTo(silo) is not { State: PathState.Proven } path)
                return null;
            if (_lent is null or { IsReturned: true })
                (_lent, _recalled) = (new LentDriver(_prober!, changed), false);
            // The page client may dispose of a recalled one at any moment.
            return _recalled ? null : new SiloRoute(silo, _lent, path.Address);
        }
    }

    /// <summary>These routes go to the page client, which returns a driver that they do not name.</summary>
    public void NoteRoutes(List<SiloRoute> routes)
    {
        lock (_gate)
            _recalled |= !routes.Exists(route => ReferenceEquals(route.Driver, _lent));
    }

    /// <summary>
    /// Unless the page client has the driver: opens it if need be, looks for the silos and probes their paths. Blocks
    /// for up to two seconds, or until <paramref name="stopped"/>.
    /// </summary>
    public void Attend(Func<bool> stopped)
    {
        lock (_gate)
        {
            if (_lent is { IsReturned: false } || _silos.Length == 0)
                return;
            _attended = true;
        }
        if (_prober is null or { Driver.Disconnected: true })
            Reopen();
        if (_prober is { } prober && !AreAllProven(prober))
            Explore(prober, stopped);
        lock (_gate)
            _attended = false;
    }

    /// <summary>After the page client's end, and the last <see cref="Attend"/>.</summary>
    public void Dispose()
    {
        PathProber? prober;
        lock (_gate)
            (prober, _prober, _lent, _discovered) = (_prober, null, null, []);
        prober?.Dispose();
    }

    /// <summary>Opens the port, before the first <see cref="Attend"/>. Throws what the port throws.</summary>
    public void Reopen()
    {
        Dispose();
        if (port.Open() is not { } driver)
            return;
        lock (_gate)
        {
            _prober = new PathProber(driver, changed);
            LayPaths();
        }
    }

    private bool AreAllProven(PathProber prober) =>
        prober.Paths.Count(static path => path.State == PathState.Proven) == _silos.Length;

    private void Explore(PathProber prober, Func<bool> stopped)
    {
        Dictionary<ulong, PeerAddress> found = port.Discover(_silos.Length);
        lock (_gate)
        {
            _discovered = found;
            LayPaths();
        }
        long end = MonotonicClock.NowNs + RetryRoundNs;
        prober.Run(() =>
            stopped()
            || Array.TrueForAll(prober.Paths, path =>
                path.State == PathState.Proven || (path.State != PathState.Unknown && MonotonicClock.NowNs >= end)
            )
        );
    }

    private BypassPath? PathTo(Incarnation silo) =>
        _prober is { Driver.Disconnected: false } ? Array.Find(_prober.Paths, path => path.Silo == silo) : null;

    private void LayPaths()
    {
        if (_prober is null)
            return;
        var paths = new List<BypassPath>();
        foreach (Member silo in _silos)
        {
            BypassPath? known = Array.Find(_prober.Paths, path => path.Silo == silo.Incarnation);
            PeerAddress? address = _discovered.TryGetValue(silo.Incarnation.Value, out PeerAddress answered)
                ? answered
                : known?.Address ?? port.AddressOf(silo.Mac);
            if (address is { } at)
                paths.Add(known?.Address == at ? known : new BypassPath(silo.Incarnation, at));
        }
        _prober.Paths = [.. paths];
    }
}
