using System.Net;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Silo.Council;

/// <summary>
/// How a council member's messages reach the others: control frames to their silos, from a socket of its own. The
/// council's thread only.
/// </summary>
public sealed class CouncilLink : ICouncilLink, IKeyedLink
{
    // Room for addresses that are not in the machines file. Beyond it, the table starts again.
    private const int OthersMax = 256;

    private readonly SiloAddresses _addresses;
    private readonly Dictionary<string, IPEndPoint> _peers = [];
    private IReadOnlyList<IPEndPoint> _listed = [];
    private string[] _silos = [];
    private ControlSender? _sender;
    private bool _hasHeld;

    /// <summary>A link that knows no other silo yet.</summary>
    public CouncilLink(string own)
        : this(own, []) { }

    /// <summary>A link that looks for voters among some silos.</summary>
    /// <param name="own">ip:port of this silo.</param>
    /// <param name="silos">Those of the machines file.</param>
    public CouncilLink(string own, IReadOnlyList<IPEndPoint> silos)
        : this(own, new SiloAddresses(silos)) { }

    internal CouncilLink(string own, SiloAddresses silos)
    {
        (Own, _addresses) = (own, silos);
        Reset();
    }

    /// <inheritdoc/>
    public string Own { get; }

    /// <inheritdoc/>
    /// <remarks>Read while a voter is missing, so it also has host names resolved again for later reads.</remarks>
    public IReadOnlyList<string> Silos
    {
        get
        {
            _addresses.Refresh();
            if (!ReferenceEquals(_listed, _addresses.Current))
                AddListed();
            return _silos;
        }
    }

    /// <inheritdoc/>
    public void Send(string to, ReadOnlySpan<byte> message)
    {
        if (!_peers.TryGetValue(to, out IPEndPoint? peer))
        {
            if (!IPEndPoint.TryParse(to, out peer))
                return;
            if (_peers.Count >= _listed.Count + OthersMax)
                Reset();
            AddPeer(to, peer);
        }
        try
        {
            _sender ??= new ControlSender(ProcessKeys.Seal(UdpDriver.Toward([.. _peers.Values])));
        }
        catch (IOException)
        {
            return; // no route at the moment: lost, as any message may be
        }
        long held = _sender.FramesHeld;
        _sender.Send(UdpPeer.From(peer), message);
        _hasHeld |= _sender.FramesHeld != held;
    }

    bool IKeyedLink.TakeHeld()
    {
        bool hasHeld = _hasHeld;
        _hasHeld = false;
        return hasHeld;
    }

    void IKeyedLink.Look() => _sender?.Look();

    /// <inheritdoc/>
    public void Dispose() => _sender?.Dispose();

    private void Reset()
    {
        _peers.Clear();
        AddListed();
    }

    // The listed silos are peers from the start: each new one costs a look at all routes. Those that have left the list
    // stay peers, because a new sender loses the keys and the frames that wait for them.
    private void AddListed()
    {
        _listed = _addresses.Current;
        if (_peers.Count >= _listed.Count + OthersMax)
            _peers.Clear();
        foreach (IPEndPoint silo in _listed)
            AddPeer(silo.ToString(), silo);
        _silos = [.. _listed.Select(static silo => silo.ToString()).Distinct().Where(silo => silo != Own)];
    }

    private void AddPeer(string name, IPEndPoint peer)
    {
        if (!_peers.TryAdd(name, peer))
            return;
        // Another peer, perhaps another route: the payload is that of the narrowest.
        _sender?.Dispose();
        _sender = null;
    }
}
