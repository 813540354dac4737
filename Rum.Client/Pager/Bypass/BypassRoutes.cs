using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;

namespace Rum.Pager.Bypass;

/// <summary>
/// Routes that bypass the kernel, over proven paths only. It reports each path that fails or returns. Its thread
/// attends to the ports that the page client does not have, and sleeps while all paths work. The members are for the
/// thread that makes routes, except where one says otherwise.
/// </summary>
internal sealed class BypassRoutes : IDisposable
{
    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(1);

    private readonly BypassOptions _options;
    private readonly ProbedPort[] _ports;
    private readonly AutoResetEvent _wake = new(false),
        _attended = new(false);
    private readonly Thread _thread;
    private volatile Member[] _failed = [];
    private volatile bool _changed,
        _stopped,
        _explored,
        _wanting;

    /// <summary>Opens the ports. Throws what they throw.</summary>
    public BypassRoutes(IEnumerable<IBypassPort> ports, BypassOptions options)
    {
        _options = options;
        _ports = [.. ports.Select(port => new ProbedPort(port, Change))];
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-paths" };
        try
        {
            Array.ForEach(_ports, static port => port.Reopen());
            _thread.Start();
        }
        catch
        {
            Array.ForEach(_ports, static port => port.Dispose());
            throw;
        }
    }

    /// <summary>Whether a silo without a route here gets no other.</summary>
    public bool Mandatory => _options.Mandatory;

    /// <summary>Whether the routes must be made again.</summary>
    public bool Changed => _changed || Array.Exists(_ports, static port => port.IsHungUp);

    /// <summary>Whether a send is a system call at one of the ports.</summary>
    public bool SendCostsSystemCall => Array.Exists(_ports, static port => port.Port.SendCostsSystemCall);

    /// <summary>Silos whose path has failed. Any thread.</summary>
    public int FailedPaths => _failed.Length;

    /// <summary>Routes over the same ports for one more page client. Any thread.</summary>
    public BypassRoutes Another(BypassOptions options) =>
        new(_ports.Select(static port => port.Port.Another()), options);

    /// <summary>
    /// Waits for the first probes to these silos. Returns why the program must not start, where the paths are mandatory
    /// and a silo has no port or none is reached; else null.
    /// </summary>
    public string? Start(Member[] silos)
    {
        if (Mandatory && Array.Find(silos, static silo => silo.Mac.Length == 0) is { } without)
            return Explain(without);
        long end = Environment.TickCount64 + (long)_options.StartTimeout.TotalMilliseconds;
        Follow(silos);
        _wanting = true;
        _wake.Set();
        while (!_explored || (Mandatory && !Array.TrueForAll(silos, IsProven)))
            if (!_attended.WaitOne((int)Math.Max(0, end - Environment.TickCount64)))
                break;
        return Mandatory && !Array.Exists(silos, IsProven) ? Explain(silos[0]) : null;
    }

    /// <summary>The routes to those of these silos whose path is proven. They must go to the page client.</summary>
    public List<SiloRoute> RoutesTo(Member[] silos)
    {
        _changed = false;
        Follow(silos);
        var routes = new List<SiloRoute>();
        var failed = new List<Member>();
        foreach (Member silo in silos)
        {
            bool hadFailed = Array.Exists(_failed, one => one.Incarnation == silo.Incarnation);
            if (_ports.Select(port => port.RouteTo(silo.Incarnation)).FirstOrDefault(one => one != null) is { } route)
            {
                routes.Add(route);
                if (hadFailed)
                    _options.Warn($"rum: pages of silo {silo.Endpoint} go over DPDK again");
            }
            else if (hadFailed || !IsPending(silo))
            {
                failed.Add(silo);
                if (!hadFailed)
                    _options.Warn(
                        $"rum: {Explain(silo)} Its pages {(Mandatory ? "wait" : "go over UDP")} until DPDK works"
                    );
            }
        }
        Array.ForEach(_ports, port => port.NoteRoutes(routes));
        _failed = [.. failed];
        bool wanted = _wanting;
        _wanting = routes.Count < silos.Length;
        if (_wanting && !wanted)
            _wake.Set();
        return routes;
    }

    /// <summary>Ends its thread, which asks for no new routes from then on.</summary>
    public void Stop()
    {
        _stopped = true;
        _wake.Set();
        _thread.Join();
    }

    /// <summary>After the page client's end.</summary>
    public void Dispose()
    {
        Stop();
        Array.ForEach(_ports, static port => port.Dispose());
        _wake.Dispose();
        _attended.Dispose();
    }

    private void Follow(Member[] silos)
    {
        Member[] listening = [.. silos.Where(static silo => silo.Mac.Length > 0)];
        Array.ForEach(_ports, port => port.Follow(listening));
    }

    private bool Has(Member silo, PathState state) =>
        Array.Exists(_ports, port => port.StateOf(silo.Incarnation) == state);

    private bool IsProven(Member silo) => Has(silo, PathState.Proven);

    private bool IsPending(Member silo) => Has(silo, PathState.Unknown) || IsProven(silo);

    private string Explain(Member silo)
    {
        string why =
            silo.Mac.Length == 0 ? "it has no DPDK port. Start it with --transport dpdk"
            : _ports.Select(static port => port.Port.Trouble).FirstOrDefault(static text => text.Length > 0)
                is { } trouble
                ? trouble
            : Has(silo, PathState.LosesFullSize)
                ? "short packets arrive, but full-size ones are lost. Check the MTU of each port on the path"
            : $"{silo.Mac} does not answer. Check its link (rum status), and that --vlan, --ip, --ethertype and "
                + "--checksum agree at both ends";
        return $"silo {silo.Endpoint} is unreachable over DPDK: {why.TrimEnd('.')}.";
    }

    private void Change()
    {
        _changed = true;
        _options.RoutesAreStale();
    }

    private void Run()
    {
        using var notices = new FallbackNotices();
        while (true)
        {
            _wake.WaitOne(_wanting ? RetryEvery : Timeout.InfiniteTimeSpan);
            if (_stopped)
                return;
            Array.ForEach(_ports, port => port.Attend(() => _stopped));
            _explored = true;
            _attended.Set();
            // A path that was proven while this thread had its port could not be given out then.
            if (Array.Exists(_ports, static port => port.HasUnusedPath))
                Change();
            notices.Send([
                .. _failed
                    .Select(static silo => IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? at) ? at : null)
                    .OfType<IPEndPoint>(),
            ]);
        }
    }
}
