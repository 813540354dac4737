using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// A line to the council: the real control client over an end point of its own, asked for its answers instead of
/// blocking. One question at a time.
/// </summary>
internal sealed class SimulatedLine : IDisposable
{
    private readonly byte[] _request = new byte[RequestCodec.BytesMax];
    private readonly SimulatedDriver _endpoint;
    private readonly World _world;
    private readonly ControlClient _client;
    private int _length;
    private Action<CouncilAnswer?>? _done;

    public SimulatedLine(World world, IReadOnlyList<PeerAddress> silos)
    {
        _world = world;
        _endpoint = world.Network.CreateEndpoint();
        _client = new ControlClient(
            world.Seals(_endpoint, false),
            silos,
            new ControlClientOptions { ClockNs = () => world.NowNs, LeaderOf = LeaderOf }
        );
    }

    public int Number => _endpoint.Number;

    /// <summary>The end point of whoever answered last, as members are known by.</summary>
    public string Current => _world.Addresses.First(known => known.Value == _client.Current).Key;

    public uint Generation
    {
        set => _client.Generation = value;
    }

    /// <summary>Asks the silos of a view from now on.</summary>
    public void Follow(ClusterView view) =>
        _client.Follow([
            .. view
                .Members.Where(member =>
                    member.State != MemberState.Left && _world.Addresses.ContainsKey(member.Endpoint)
                )
                .Select(member => _world.Addresses[member.Endpoint]),
        ]);

    /// <summary>When <see cref="Poll"/> has something to do.</summary>
    public long NextNs =>
        _done == null ? long.MaxValue
        : _endpoint.PrepareWait() ? _client.NextDeadlineNs
        : _world.NowNs;

    /// <summary>Asks; <paramref name="done"/> is told the answer, or null when none came in time.</summary>
    public void Ask(SessionId session, CouncilRequest request, TimeSpan patience, Action<CouncilAnswer?> done)
    {
        if (_done != null)
            throw new SimulationException("a line has two questions at a time");
        _length = RequestCodec.Encode(_request, request);
        Invariant.Check(_length > 0);
        _done = done;
        _client.Begin(session, _request.AsSpan(0, _length), patience);
    }

    /// <summary>Whoever asked is gone.</summary>
    public void Forget() => _done = null;

    public void Poll()
    {
        if (_done == null || !_client.TryEnd(_request.AsSpan(0, _length), out ControlReply reply))
            return;
        Action<CouncilAnswer?> done = _done;
        _done = null;
        if (reply.Payload.Length == 0)
            done(null);
        else
            done(
                AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer)
                    ? answer
                    : throw new SimulationException("an answer of the council can't be read")
            );
    }

    public void Dispose() => _client.Dispose();

    private PeerAddress? LeaderOf(byte[] answer) =>
        AnswerCodec.TryDecode(answer, out CouncilAnswer? decoded)
        && _world.Addresses.TryGetValue(decoded.Message, out PeerAddress leader)
            ? leader
            : null;
}
