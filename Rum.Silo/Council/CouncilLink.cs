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
public sealed class CouncilLink : ICouncilLink
{
    // Room for addresses that are not in the machines file. Beyond it, the table starts again.
    private const int OthersMax = 256;

    private readonly SiloAddresses _addresses;
    private readonly Dictionary<string, IPEndPoint> _peers = [];
    private IReadOnlyList<IPEndPoint> _listed = [];
    private string[] _silos = [];
    private ControlSender? _sender;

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
                Reset();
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
            _peers[to] = peer;
            // Another peer, perhaps another route: the payload is that of the narrowest.
            _sender?.Dispose();
            _sender = null;
        }
        try
        {
            _sender ??= new ControlSender(ProcessKeys.Seal(UdpDriver.Toward([.. _peers.Values])));
        }
        catch (IOException)
        {
            return; // no route at the moment: lost, as any message may be
        }
        _sender.Send(UdpPeer.From(peer), message);
    }

    /// <inheritdoc/>
    public void Dispose() => _sender?.Dispose();

    // The listed silos are peers from the start: each new one costs a look at all routes.
    private void Reset()
    {
        _listed = _addresses.Current;
        _peers.Clear();
        foreach (IPEndPoint silo in _listed)
            _peers[silo.ToString()] = silo;
        _silos = [.. _peers.Keys.Where(silo => silo != Own)];
        _sender?.Dispose();
        _sender = null;
    }
}
