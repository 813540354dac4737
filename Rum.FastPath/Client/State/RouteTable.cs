using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Client;

/// <summary>
/// The view in force and the ways to its silos; says when it seems to be out of date. The client's thread, except where
/// a member says otherwise.
/// </summary>
internal sealed class RouteTable(PageClientOptions options, byte clientNumber = 0)
{
    // Below the tenant's number, and above what the numbers of open sessions differ by.
    private const int ClientNumberShift = KeyOwner.Shift - 8;

    private readonly WireBytes _retired = new();
    private ShardMap? _map;
    private ClientPort[] _ports = [];
    private ClientPeer[] _peers = [];
    private short[] _peerOfMember = [];
    private long _staleReports;
    private bool _staleReported;

    /// <summary>The client's session.</summary>
    public ulong Session { get; set; }

    /// <summary>Null before the first view.</summary>
    public ShardMap? Map => _map;

    /// <summary>The drivers, each once.</summary>
    public ClientPort[] Ports => _ports;

    /// <summary>The silos that there is a way to. Requests name them by their numbers here.</summary>
    public ClientPeer[] Peers => _peers;

    /// <summary>Whether any shard has several replicas.</summary>
    public bool AnyReplicated { get; private set; }

    /// <summary>The decree of the view, 0 before the first. Any thread.</summary>
    public ulong Decree => Volatile.Read(ref _map)?.Decree ?? 0;

    /// <summary>See <see cref="PageClient.StaleViewReports"/>. Any thread.</summary>
    public long StaleReports => Volatile.Read(ref _staleReports);

    /// <summary>See <see cref="PageClient.BytesOver"/>. Any thread.</summary>
    public (long Sent, long Received) BytesOver(string driver)
    {
        (long sent, long received) = _retired.Of(driver);
        foreach (ClientPort port in Volatile.Read(ref _ports))
        {
            if (port.Driver.Traits.Name != driver)
                continue;
            DriverCounters counters = port.Driver.Counters;
            sent += counters.BytesSent;
            received += counters.BytesReceived;
        }
        return (sent, received);
    }

    /// <summary>
    /// The session that a request and its reply name. A silo returns the replies that it forwards to the last address
    /// of their session, so through a relay each client of a session goes by a number of its own.
    /// </summary>
    public ulong SessionFor(bool relayed) => relayed ? Session ^ ((ulong)clientNumber << ClientNumberShift) : Session;

    public bool Uses(IDriver driver) => Array.Exists(_ports, port => ReferenceEquals(port.Driver, driver));

    /// <summary>
    /// The number of the silo that a replica is at, in this incarnation of it; -1: there is no way to it.
    /// </summary>
    public int PeerOf(in ReplicaPlace replica) => PeerOf(replica.Member, replica.Incarnation);

    /// <summary>The same by the member's number in the view, -1 for none.</summary>
    public int PeerOf(int member, Incarnation incarnation)
    {
        int peer = member >= 0 ? _peerOfMember[member] : -1;
        return peer >= 0 && _peers[peer].Incarnation == incarnation ? peer : -1;
    }

    /// <summary>The same by the incarnation alone.</summary>
    public int PeerWith(ulong incarnation)
    {
        for (int i = 0; i < _peers.Length; i++)
            if (_peers[i].Incarnation.Value == incarnation)
                return i;
        return -1;
    }

    /// <summary>Whether an incarnation of a silo has a replica that may be read.</summary>
    public bool IsInSync(in ShardPlace place, ulong incarnation)
    {
        for (int i = 0; i < place.InSync; i++)
            if (_map!.Replica(place, i).Incarnation.Value == incarnation)
                return true;
        return false;
    }

    /// <summary>
    /// Puts other routes into force, after requests have followed. Returns the ports that these don't have, for
    /// <see cref="Retire"/>.
    /// </summary>
    public ClientPort[] Adopt(RouteChange change)
    {
        ClientPort[] gone = [.. _ports.Where(port => !change.Ports.Contains(port))];
        _ports = change.Ports;
        _peers = change.Peers;
        _peerOfMember = change.PeerOfMember;
        Volatile.Write(ref _map, change.Map);
        AnyReplicated = false;
        for (int i = 0; i < change.Map.ShardCount && !AnyReplicated; i++)
            AnyReplicated = change.Map.Place(new ShardId((ushort)i)).Count > 1;
        _staleReported = false;
        return gone;
    }

    /// <summary>Ends a port and its driver, and keeps what that had counted.</summary>
    public void Retire(ClientPort port)
    {
        _retired.Add(port.Driver);
        port.Dispose();
    }

    /// <summary>Says that the view may be out of date: once, until something new shows it.</summary>
    public void ReportStale()
    {
        if (_staleReported)
            return;
        _staleReported = true;
        Volatile.Write(ref _staleReports, _staleReports + 1);
        options.ViewIsStale?.Invoke();
    }

    /// <summary>What comes now is said again.</summary>
    public void ForgetStaleReport() => _staleReported = false;

    /// <summary>A silo that hung up is told at once, so that whoever makes the routes connects anew.</summary>
    public void LookAfter(ClientPort port)
    {
        if (port.Hung || !port.Driver.Disconnected)
            return;
        port.Hung = true;
        ForgetStaleReport();
        ReportStale();
    }

    /// <summary>Nothing is asked any more.</summary>
    public void End()
    {
        foreach (ClientPort port in _ports)
            port.Dispose();
        _ports = [];
    }
}
