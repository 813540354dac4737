using System.Net;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;

namespace Rum.FastPath.Client;

/// <content>Whom it asks.</content>
internal sealed unsafe partial class ControlClient
{
    private readonly List<PeerAddress> _addresses;

    // The addresses of the machines file, and the lookup that they were last taken from.
    private PeerAddress[] _listed;
    private IReadOnlyList<IPEndPoint>? _resolved;
    private IReadOnlyList<PeerAddress> _named = [];
    private int _current;
    private int _unanswered; // sends to the current address since it last answered, over all calls

    // Who answered last, until it says that it doesn't lead. It gets every resend, too: it may only be slow, and a
    // round of a thousand other addresses takes longer than any call.
    private PeerAddress? _serving;

    // Who answered the last request and knows nothing that a council decided; whether somebody does.
    private readonly List<PeerAddress> _homeless = [];
    private PeerAddress _answeredBy;
    private bool _foundCluster;

    /// <summary>
    /// Who answered the last request, where none of them leads, names who does, or knows anything that a council
    /// decided: no cluster was founded where it asked. Empty otherwise.
    /// </summary>
    public IReadOnlyList<PeerAddress> WithoutCluster => _foundCluster ? [] : _homeless;

    /// <summary>
    /// Whether somebody answered the last request who knows a cluster: where no answer came of it, nobody leads its
    /// council now.
    /// </summary>
    public bool FoundCluster => _foundCluster;

    /// <summary>
    /// Whether a silo said to the last request that it answers nobody without a key, and this process has none. Anybody
    /// could say so: it explains why there is no answer, and isn't one.
    /// </summary>
    public bool WantsKey { get; private set; }

    /// <summary>The address that answered last, or is tried first.</summary>
    public PeerAddress Current => _addresses[_current];

    /// <summary>
    /// The silos of a view that can be asked over UDP, in the order to try: those who are heard and hold the council's
    /// log, others who are heard, the rest.
    /// </summary>
    public static PeerAddress[] PeersOf(IEnumerable<Member> members) =>
        [
            .. members
                .Where(static member => member.State != MemberState.Left)
                .OrderBy(static member =>
                    member.State == MemberState.Silent ? 2
                    : member.Council ? 0
                    : 1
                )
                .Select(static member =>
                    IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint) ? UdpPeer.From(endpoint) : default
                )
                .Where(static peer => peer != default),
        ];

    /// <summary>
    /// Asks those whom the newest view names, in this order, from now on, and the addresses that it began with only
    /// when none of them answers: silos come and go, and one day none of the first ones is left. The owner's thread.
    /// </summary>
    public void Follow(IReadOnlyList<PeerAddress> named)
    {
        if (ReferenceEquals(named, _named))
            return;
        _named = named;
        Rebuild(Current);
    }

    /// <summary>Turns to an address that answers elsewhere, before the next request. The owner's thread.</summary>
    public void TurnTo(PeerAddress address)
    {
        _serving = address;
        Select(address);
    }

    /// <summary>An answer may be late: the address that was turned to meanwhile has shown nothing.</summary>
    private void StayWithWhoAnswered()
    {
        if (_addresses.Contains(_answeredBy))
            TurnTo(_answeredBy);
    }

    /// <summary>
    /// Takes over the result of a newer lookup. True: it had an address that was not known, which is asked next.
    /// </summary>
    private bool TurnToResolved()
    {
        if (_options.Silos is not { HasNames: true, Current: var resolved } || ReferenceEquals(resolved, _resolved))
            return false;
        (_resolved, _listed) = (resolved, [.. resolved.Select(UdpPeer.From)]);
        PeerAddress[] added = [.. _listed.Except(_addresses)];
        Rebuild(added.Length > 0 ? added[0] : Current);
        if (added.Length > 0)
            _unanswered = 0;
        return added.Length > 0;
    }

    private void Rebuild(PeerAddress current)
    {
        _addresses.Clear();
        _addresses.AddRange(_named.Concat(_listed).Distinct());
        Select(current);
    }

    private void Select(PeerAddress address)
    {
        _current = _addresses.IndexOf(address);
        if (_current >= 0)
            return;
        _current = _addresses.Count;
        _addresses.Add(address);
    }

    /// <summary>To the next address, of which nothing is known yet.</summary>
    private void TurnAway()
    {
        _current = (_current + 1) % _addresses.Count;
        _unanswered = 0;
        _options.Silos?.Refresh();
    }

    /// <summary>Turns to the leader that an answer names, else to the next address; false: it names none.</summary>
    private bool TurnToLeader(byte[] answer)
    {
        if (_serving == _answeredBy)
            _serving = null;
        PeerAddress? leader = _options.LeaderOf?.Invoke(answer);
        bool isOfMember = !AnswerCodec.TryDecode(answer, out CouncilAnswer? said) || said.Decree > 0;
        if (leader != null && isOfMember)
            Volatile.Write(ref _ledNs, Now);
        if (leader != null || isOfMember)
            _foundCluster = true;
        else if (!_homeless.Contains(_answeredBy))
            _homeless.Add(_answeredBy);
        if (leader is { } named)
            Select(named);
        else
            TurnAway();
        return leader != null;
    }
}
