using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <content>Its parts, made in the order of their dependencies, and its routes.</content>
internal sealed partial class PageClient
{
    private readonly PageClientOptions _options;
    private readonly StrongBox<PageClientCounters> _counts = new();
    private readonly OfferedRoutes _offers = new();
    private readonly FenceTable _fences = new();
    private readonly LandingBuffers _landing = new();
    private readonly RequestTable _slots;
    private readonly PageAssemblies _assemblies;
    private readonly RouteTable _routes;
    private readonly ChangeOrder _changes;
    private readonly RequestStates _states;
    private readonly Relays _relays;
    private readonly RequestSender _sender;
    private readonly DirectReads _direct;
    private readonly Retransmitter _retransmitter;
    private readonly Fencing _fencing;
    private readonly ReadFailover _failover;
    private readonly TakeOvers _takeOvers;
    private readonly Rerouter _rerouter;
    private readonly ReplyReceiver _receiver;

    /// <summary>A client without routes: requests wait until <see cref="SetRoutes"/>.</summary>
    public PageClient(PageClientOptions? options = null)
        : this(options, new WriteSequence()) { }

    /// <summary>One of several clients that write different extents under the same tokens.</summary>
    internal PageClient(PageClientOptions? options, WriteSequence sequence)
    {
        _options = options ?? new PageClientOptions();
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(_options.Requests, nameof(options));
        _slots = new RequestTable(_options.Requests);
        _assemblies = new PageAssemblies(_options.AssembliesMax);
        _changes = new ChangeOrder(_slots, sequence);
        _routes = new RouteTable(_options, checked((byte)(_options.FirstClientNumber + _changes.Client)));
        _states = new RequestStates(_options, _slots, _assemblies, _changes, _routes);
        _relays = new Relays(_options, _routes, _counts);
        var lengths = new FrameLengths(_options, _counts);
        _sender = new RequestSender(_options, _slots, _assemblies, _changes, _routes, lengths, _relays);
        _direct = new DirectReads(_options, _slots, _states, _assemblies, _routes, _fences, _sender, _counts);
        _retransmitter = new Retransmitter(_options, _slots, _states, _routes, _sender, lengths, _relays, _counts);
        // These hand requests back to Route.
        _fencing = new Fencing(this, _slots, _states, _routes, _fences, _sender, _counts);
        _failover = new ReadFailover(this, _options, _slots, _states, _assemblies, _routes, _retransmitter, _counts);
        _takeOvers = new TakeOvers(this, _options, _slots, _states, _assemblies, _routes, _fences, _sender, _counts);
        _rerouter = new Rerouter(this, _options, _slots, _states, _routes, _fences, _takeOvers, _counts);
        _receiver = new ReplyReceiver(
            _options,
            _slots,
            _states,
            _assemblies,
            _landing,
            _routes,
            _sender,
            lengths,
            _relays,
            _retransmitter,
            _fencing,
            _takeOvers,
            _rerouter,
            _counts
        );
    }

    /// <summary>The session that requests name; set before the first request.</summary>
    public SessionId Session
    {
        get => new(_routes.Session);
        set => _routes.Session = value.Value;
    }

    /// <summary>
    /// Hands over new routes; they are in force from the next <see cref="Poll"/> on. Any thread. Drivers that earlier
    /// routes named and these don't are disposed by the owner's thread then.
    /// </summary>
    public void SetRoutes(ClientRoutes routes) => _offers.Offer(routes);

    /// <inheritdoc/>
    public void Dispose()
    {
        EndUnused(_offers.End(), null);
        _routes.End();
        _takeOvers.Dispose();
        _direct.Dispose();
        _assemblies.Dispose();
        _slots.Dispose();
    }

    private void FollowRoutes()
    {
        var change = new RouteChange(_routes, _offers.Take(out IDriver[] skipped)!, _options);
        EndUnused(skipped, change);
        _takeOvers.Follow(change);
        _rerouter.Follow(change);
        ClientPort[] gone = _routes.Adopt(change);
        _landing.SetPorts(change.Ports);
        foreach (ClientPort port in change.Ports)
            (port.Driver as SealedDriver)?.DecryptInto(_receiver);
        _relays.FollowRoutes(_routes.Session, _options.NowNs);
        foreach (ClientPort port in gone)
        {
            _landing.TakeBack(port);
            _routes.Retire(port);
        }
        _rerouter.RetryParked(long.MaxValue);
    }

    /// <summary>Ends drivers of routes that never came into force, unless others have them too.</summary>
    private void EndUnused(IDriver[] skipped, RouteChange? change)
    {
        foreach (IDriver driver in skipped)
            if (!_routes.Uses(driver) && change?.Uses(driver) != true)
                driver.Dispose();
    }
}
