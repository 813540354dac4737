using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum;

/// <summary>Sends requests to the silos over UDP, without Orleans, one at a time. Any thread.</summary>
internal sealed class CouncilAsker(SiloAddresses silos) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private ControlClient? _client;

    /// <summary>The answer; null if none came in time.</summary>
    public async Task<CouncilAnswer?> AskAsync(
        CouncilRequest request,
        SessionId session,
        uint generation,
        CancellationToken cancellation
    )
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await Task.Run(() => Ask(request, session, generation, cancellation), cancellation)
                .ConfigureAwait(false);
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
        _client?.Dispose();
        _client = null;
        _turn.Release();
    }

    private CouncilAnswer? Ask(
        CouncilRequest request,
        SessionId session,
        uint generation,
        CancellationToken cancellation
    )
    {
        // A development silo may come back with another key.
        ProcessKeys.Watch?.TryReload(out _);
        _client ??= new ControlClient(
            ProcessKeys.Seal(UdpDriver.Toward(silos.Current)),
            [.. silos.Current.Select(UdpPeer.From)],
            ControlClientOptions.ForCouncil with
            {
                Silos = silos,
            }
        );
        _client.Generation = generation;
        byte[] buffer = new byte[RequestCodec.BytesMax];
        int length = RequestCodec.Encode(buffer, request);
        ControlReply reply = _client.Call(session, buffer.AsSpan(0, length), Patience, cancellation);
        if (AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer))
            return answer;
        // The process may have found a key by the next request.
        _client.Dispose();
        _client = null;
        return null;
    }
}
