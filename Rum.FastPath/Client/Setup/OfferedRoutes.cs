using Rum.FastPath.Drivers;

namespace Rum.FastPath.Client;

/// <summary>Routes on their way from the thread that makes them to the one that uses them.</summary>
internal sealed class OfferedRoutes
{
    private readonly Lock _lock = new();

    // Each once: a client that has nothing to do may be handed thousands of views before it polls, and must keep none
    // of them.
    private readonly List<IDriver> _skipped = [];
    private ClientRoutes? _offered;
    private ClientRoutes? _taken;

    /// <summary>Whether there are newer ones than those taken last. The taker's thread.</summary>
    public bool Any => !ReferenceEquals(Volatile.Read(ref _offered), _taken);

    /// <summary>Any thread.</summary>
    public void Offer(ClientRoutes routes)
    {
        lock (_lock)
        {
            // Two before one is taken: the first never comes into force, but its drivers are ours to end.
            Skip();
            Volatile.Write(ref _offered, routes);
        }
    }

    /// <summary>
    /// Takes the newest routes, if there are any; <paramref name="skipped"/> are the drivers of those that were never
    /// taken, for the taker to end unless it has them for other routes.
    /// </summary>
    public ClientRoutes? Take(out IDriver[] skipped)
    {
        lock (_lock)
        {
            skipped = [.. _skipped];
            _skipped.Clear();
            return _taken = _offered;
        }
    }

    /// <summary>Nothing more is taken: the drivers that nobody has.</summary>
    public IDriver[] End()
    {
        lock (_lock)
        {
            Skip();
            _taken = _offered;
            IDriver[] skipped = [.. _skipped];
            _skipped.Clear();
            return skipped;
        }
    }

    private void Skip()
    {
        if (_offered is null || ReferenceEquals(_offered, _taken))
            return;
        foreach (SiloRoute silo in _offered.Silos)
            if (!_skipped.Contains(silo.Driver))
                _skipped.Add(silo.Driver);
    }
}
