using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Keys;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// The handshakes that others begin, as often as they like. Cheap checks come first: only an initiation that is new
/// and authentic gets a place in the queue for X25519, so forgeries and replays crowd nobody out. The owner's thread.
/// </summary>
internal sealed class HandshakeResponder(IDriver driver, SealPolicy policy, KeyTable table, HandshakeWorker worker)
    : IDisposable
{
    /// <summary>Places in the queue for one tenant, so that it can't take those of the others.</summary>
    public const int QueuedPerOwnerMax = 64;

    private const int QueuedMax = 4 * QueuedPerOwnerMax,
        HalfOpenMax = 256;

    private readonly InitiationHistory _history = new();
    private readonly InitiationVerifier _verifier = new();
    private readonly Dictionary<KeyOwner, int> _queuedByOwner = [];

    // Handshakes from the oldest whose key hasn't been used yet; the same by id.
    private readonly Queue<IncomingHandshake> _halfOpen = new();
    private readonly Dictionary<InitiationId, IncomingHandshake> _halfOpenById = [];
    private int _queued;

    /// <summary>Key agreements computed.</summary>
    public long Agreements { get; private set; }

    /// <summary>Whether <see cref="SendResponses"/> has something to do.</summary>
    public bool HasResponses => _queued > 0 && worker.HasResults;

    private KeyFeatures Supported =>
        (SealLibrary.rum_seal_vector_bits() != 0 ? KeyFeatures.Aegis : 0)
        | (SealLibrary.rum_seal_vector_bits() >= 256 ? KeyFeatures.AegisX2 : 0)
        | (SealLibrary.rum_seal_vector_bits() >= 512 ? KeyFeatures.AegisX4 : 0)
        | (driver.Traits.CarriesPieces ? KeyFeatures.Pieces : 0);

    /// <summary>
    /// Takes an initiation, of the right length. That of a tenant without a number is dropped: the silo asks the
    /// council for one, and the initiator tries again.
    /// </summary>
    public SealFault Accept(
        PeerAddress from,
        ReadOnlySpan<byte> initiation,
        long nowNs,
        KeyFeatures offered = KeyFeatures.None
    )
    {
        ReadOnlySpan<byte> card = initiation[..KeyCard.Bytes],
            message = initiation[KeyCard.Bytes..];
        var id = new InitiationId(MemoryMarshal.Read<ulong>(message));
        if (_history.Contains(id))
        {
            // The response may have been lost.
            return _halfOpenById.TryGetValue(id, out IncomingHandshake? known) && TryRespond(known, from, nowNs)
                ? SealFault.None
                : SealFault.Replayed;
        }
        TenantDirectory tenants = policy.Tenants;
        string? name = ClusterKeys.TenantIn(card);
        if (name is not null && tenants == TenantDirectory.Unknown)
            return SealFault.None;
        TenantEntry? tenant = name is null ? null : tenants.Find(name);
        if (_verifier.Verify(policy.Keys, card, tenant?.Generation ?? 0, message, out uint theirs) is not { } noise)
            return SealFault.WrongKey;
        if (name is not null && tenant is null)
        {
            noise.Dispose();
            policy.TenantArrived?.Invoke(name);
            return SealFault.None;
        }
        KeyOwner owner = tenant?.Number ?? ClusterKeys.OwnerIn(card);
        int queued = _queuedByOwner.GetValueOrDefault(owner);
        if (_queued == QueuedMax || queued == QueuedPerOwnerMax)
        {
            noise.Dispose();
            return SealFault.Flood;
        }
        _queued++;
        _queuedByOwner[owner] = queued + 1;
        _history.Add(id);
        KeyFeatures accepted = offered & Supported;
        noise.ChooseCipher(accepted);
        worker.Post(
            new IncomingHandshake(noise, nowNs)
            {
                Id = id,
                Peer = from,
                Owner = owner,
                Root = ClusterKeys.RootIn(card),
                Tenant = tenant,
                Theirs = theirs,
                Features = accepted,
                Numbers = driver as IKeyNumberRange,
            }
        );
        return SealFault.None;
    }

    public void SendResponses(long nowNs)
    {
        while (worker.TryTake(out IncomingHandshake? handshake))
        {
            Agreements++;
            _queued--;
            if (--_queuedByOwner[handshake.Owner] == 0)
                _queuedByOwner.Remove(handshake.Owner);
            // The key may have been revoked while the handshake was being computed.
            if (handshake.Key is { } key && !policy.Accepts(key))
                handshake.Dispose();
            if (handshake.Key is not { IsErased: false } || !table.TryAdd(handshake.Key))
                continue;
            MakeRoom();
            _halfOpen.Enqueue(_halfOpenById[handshake.Id] = handshake);
            TryRespond(handshake, handshake.Peer, nowNs);
        }
    }

    public void Dispose()
    {
        worker.Dispose();
        _verifier.Dispose();
    }

    private bool TryRespond(IncomingHandshake handshake, PeerAddress to, long nowNs)
    {
        if (handshake.Key is not { Proven: false, IsErased: false } || !handshake.TryRespond(nowNs))
            return false;
        HandshakeFrames.Send(
            driver,
            to,
            FrameType.KeysAnswer,
            handshake.Theirs,
            handshake.Response,
            features: handshake.Features
        );
        return true;
    }

    private void MakeRoom()
    {
        while (
            _halfOpen.TryPeek(out IncomingHandshake? oldest) && (oldest.Key!.Proven || _halfOpen.Count == HalfOpenMax)
        )
        {
            _halfOpenById.Remove(_halfOpen.Dequeue().Id);
            if (!oldest.Key.Proven)
                table.Remove(oldest.Key);
        }
    }
}
