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
internal sealed class CouncilLink : ICouncilLink, IKeyedLink
{
    // Room for addresses that are not in the machines file. Beyond it, the table starts again.
    private const int OthersMax = 256;

    private readonly SiloAddresses _addresses;
    private readonly Dictionary<string, IPEndPoint> _peers = [];
    private IReadOnlyList<IPEndPoint> _listed = [];
    private string[] _silos = [];
    private UdpDriver? _socket;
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
        ListSilos();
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
                ListSilos();
            return _silos;
        }
    }

    /// <inheritdoc/>
    public void Send(string to, ReadOnlySpan<byte> message)
    {
        if ((_peers.GetValueOrDefault(to) ?? AddPeer(to)) is { } peer)
            _sender!.Send(UdpPeer.From(peer), message);
    }

    bool IKeyedLink.TakeHeld() => _sender?.TakeHeld() == true;

    void IKeyedLink.Look() => _sender?.Look();

    /// <inheritdoc/>
    public void Dispose() => _sender?.Dispose();

    private void ListSilos()
    {
        _listed = _addresses.Current;
        _silos = [.. _listed.Select(static silo => silo.ToString()).Distinct().Where(silo => silo != Own)];
    }

    // Null if nothing can be sent there now. The message is then lost, as any may be.
    private IPEndPoint? AddPeer(string name)
    {
        if (!IPEndPoint.TryParse(name, out IPEndPoint? peer))
            return null;
        if (_peers.Count >= _listed.Count + OthersMax)
            _peers.Clear();
        try
        {
            // A new socket loses the keys, and the frames that wait for them.
            if (_socket?.Suits([peer]) != true)
                OpenSocket([.. _peers.Values, peer]);
        }
        catch (IOException)
        {
            return null;
        }
        return _peers[name] = peer;
    }

    private void OpenSocket(IPEndPoint[] peers)
    {
        UdpDriver socket = UdpDriver.Toward(peers);
        var sender = new ControlSender(ProcessKeys.Seal(socket));
        _sender?.Dispose();
        (_socket, _sender) = (socket, sender);
    }
}
