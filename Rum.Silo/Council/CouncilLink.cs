using System.Net;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;

namespace Rum.Silo.Council;

/// <summary>
/// How a council member's messages reach the others: control frames to their silos, from a socket of its own. The
/// council's thread only.
/// </summary>
/// <param name="own">ip:port of this silo.</param>
/// <param name="silos">Those of the machines file.</param>
public sealed class CouncilLink(string own, IReadOnlyList<IPEndPoint> silos) : ICouncilLink
{
    // Those that are looked for are here from the start: each new one costs a look at all routes.
    private readonly Dictionary<string, IPEndPoint> _peers = silos
        .DistinctBy(static silo => silo.ToString())
        .ToDictionary(static silo => silo.ToString());
    private ControlSender? _sender;

    /// <summary>A link that knows no other silo yet.</summary>
    public CouncilLink(string own)
        : this(own, []) { }

    /// <inheritdoc/>
    public string Own => own;

    /// <inheritdoc/>
    public IReadOnlyList<string> Silos { get; } =
    [.. silos.Select(static silo => silo.ToString()).Where(silo => silo != own).Distinct()];

    /// <inheritdoc/>
    public void Send(string to, ReadOnlySpan<byte> message)
    {
        if (!_peers.TryGetValue(to, out IPEndPoint? peer))
        {
            if (!IPEndPoint.TryParse(to, out peer))
                return;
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
}
