using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Silo.Council;

/// <summary>
/// The council of another process, by control frames over UDP. A silo that isn't the leader names the one that is,
/// which is then asked. Which silos there are it learns from what they answer; those that it began with may all be gone
/// one day. Thread-safe: one request at a time.
/// </summary>
internal sealed class RemoteCouncil : ICouncil, IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly IDriver _driver;
    private readonly ControlClient _client;
    private readonly TimeSpan _patience;
    private volatile PeerAddress[] _silos = [];
    private volatile bool _answers,
        _followsView;

    // Whoever wants to know reads it here: the client's own list changes while a request is under way.
    private volatile IPEndPoint _address;

    /// <summary>For the council at an address; a request may take as long as <paramref name="patience"/>.</summary>
    public RemoteCouncil(IPEndPoint address, TimeSpan patience)
        : this([address], patience) { }

    /// <summary>For the council that is found at one of several addresses, tried in their order.</summary>
    public RemoteCouncil(IReadOnlyList<IPEndPoint> addresses, TimeSpan patience)
        : this(new SiloAddresses(addresses), patience) { }

    /// <summary>The same for addresses that are resolved again while the council is not found.</summary>
    internal RemoteCouncil(SiloAddresses silos, TimeSpan patience)
    {
        IReadOnlyList<IPEndPoint> addresses = silos.Current;
        _patience = patience;
        _driver = ProcessKeys.Seal(UdpDriver.Toward(addresses));
        _client = new ControlClient(
            _driver,
            [.. addresses.Select(UdpPeer.From)],
            ControlClientOptions.ForCouncil with
            {
                Silos = silos,
            }
        );
        _address = UdpPeer.ToEndPoint(_client.Current);
    }

    /// <summary>Where it is, as far as known.</summary>
    public IPEndPoint Address => _address;

    /// <summary>Who answered the last request for the council, null where nobody did.</summary>
    public IPEndPoint? Leader => _answers ? Address : null;

    /// <summary>Asks these silos from now on, whatever others the answers name.</summary>
    public void Follow(IEnumerable<Member> members) => (_followsView, _silos) = (true, ControlClient.PeersOf(members));

    /// <inheritdoc/>
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await Task.Run(() => Ask(request, cancellation), cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _turn.Wait();
        _client.Dispose();
        _turn.Dispose();
    }

    // Blocks, and only one thread may call it.
    internal CouncilAnswer Ask(CouncilRequest request, CancellationToken cancellation)
    {
        byte[] buffer = new byte[RequestCodec.BytesMax];
        int length = RequestCodec.Encode(buffer, request);
        Invariant.Check(length >= 0);
        ProcessKeys.Watch?.TryReload(out _);
        _client.Follow(_silos);
        ControlReply reply = _client.Call(default, buffer.AsSpan(0, length), _patience, cancellation);
        _address = UdpPeer.ToEndPoint(_client.Current);
        cancellation.ThrowIfCancellationRequested();
        _answers = AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer);
        if (!_followsView && answer is StatusAnswer { Status.Members: { } members })
            _silos = ControlClient.PeersOf(members.Select(static member => member.Member));
        return answer ?? throw WhyNone(reply);
    }

    private CouncilUnreachableException WhyNone(ControlReply reply)
    {
        if (reply.Payload.Length > 0 || reply.Error == RumError.Incompatible)
            return new(
                $"{Address} uses another protocol version than this program; upgrade both to compatible versions"
            );
        if (_client.FoundCluster)
        {
            return new(
                $"silos answer, but the council has no leader (waited {_patience.TotalSeconds:0.#} s): "
                    + $"it needs a majority of its members. Start the missing members, or see rum recover "
                    + $"--help if their disks are gone"
            )
            {
                SilosAnswer = true,
            };
        }
        if (ProcessKeys.Refusal is { } refusal)
            return new(refusal) { SilosAnswer = true };
        if (_client.WantsKey)
            return new($"the silos at {Address} require a key. Set {ProcessKeys.Variable} to a key file")
            {
                SilosAnswer = true,
                WantsKey = true,
            };
        if (_client.WithoutCluster is not { Count: > 0 } homeless)
            return new($"no silo answers at {Address} (UDP, waited {_patience.TotalSeconds:0.#} s). {ProcessKeys.Hint}")
            {
                HasHandshake = _driver is SealedDriver { Seals.Handshakes: > 0 },
            };
        string silos = string.Join(
            ", ",
            homeless.Select(static silo => UdpPeer.ToEndPoint(silo).ToString()).Order().Take(8)
        );
        return new(
            $"{silos} answer{(homeless.Count == 1 ? "s" : "")}, but no cluster is initialized. For a "
                + $"new cluster, run rum cluster init --data DIR with the data directory of one silo, then "
                + $"restart that silo"
        )
        {
            SilosAnswer = true,
        };
    }
}
