using System.Runtime.InteropServices;
using Rum.Core.Keys;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// The handshakes that this side begins. The driver's owner computes them: 0.1 ms for each peer every two minutes.
/// </summary>
internal sealed class HandshakeInitiator(
    IDriver driver,
    SealPolicy policy,
    KeyTable table,
    HandshakeRandom random,
    KeyFeatures? ciphers = null
) : IDisposable
{
    private const long RetryNs = 20_000_000,
        AbandonedNs = 10_000_000_000;

    // A responder that has dropped its half of a handshake takes further tries for replays: so begin anew in the end.
    private const int DoublingsMax = 5,
        TriesMax = 8;

    private readonly Dictionary<PeerAddress, Attempt> _byPeer = [];
    private readonly Dictionary<uint, Attempt> _byNumber = [];

    /// <summary>Handshakes that gave a key.</summary>
    public long Completed { get; private set; }

    // The responder chooses the widest that it supports too.
    private KeyFeatures Ciphers =>
        ciphers
        ?? SealLibrary.rum_seal_vector_bits() switch
        {
            128 => KeyFeatures.Aegis,
            256 => KeyFeatures.Aegis | KeyFeatures.AegisX2,
            512 => KeyFeatures.Aegis | KeyFeatures.AegisX2 | KeyFeatures.AegisX4,
            _ => KeyFeatures.None,
        };

    /// <summary>How long an initiator waits after so many earlier tries.</summary>
    public static long BackOffNs(int tries) => RetryNs << Math.Min(tries, DoublingsMax);

    /// <summary>Begins a handshake, or repeats its initiation when it is time to.</summary>
    public void Initiate(PeerAddress peer, long nowNs)
    {
        bool current = _byPeer.TryGetValue(peer, out Attempt? attempt) && attempt.Keys == policy.Keys;
        if (current && nowNs < attempt!.RetryNs)
            return;
        int tries = current ? attempt!.Tries : 0;
        if (attempt is null || tries % TriesMax == 0)
        {
            if (attempt is not null)
                Remove(attempt);
            attempt = Add(peer);
        }
        HandshakeFrames.Send(driver, peer, FrameType.Keys, 0, attempt.Initiation, features: attempt.Offered);
        (attempt.RetryNs, attempt.Tries) = (nowNs + BackOffNs(tries), tries + 1);
    }

    /// <summary>
    /// Takes a response; None: there is a key for <paramref name="address"/> now. It is matched by number, since a
    /// machine with several addresses may answer from another one than it was asked at.
    /// </summary>
    public SealFault Complete(
        uint number,
        ReadOnlySpan<byte> response,
        long nowNs,
        out PeerAddress address,
        KeyFeatures accepted = KeyFeatures.None
    )
    {
        address = default;
        if (!_byNumber.TryGetValue(number, out Attempt? attempt))
            return SealFault.UnknownKey;
        accepted &= attempt.Offered;
        attempt.Noise.ChooseCipher(accepted);
        Span<byte> theirs = stackalloc byte[sizeof(uint)];
        FrameKey? key = attempt.Noise.ReadSecond(response, theirs)
            ? new FrameKey(attempt.Noise, number, MemoryMarshal.Read<uint>(theirs), initiated: true, default, nowNs)
            {
                Root = ClusterKeys.RootIn(attempt.Initiation),
                MadeWith = attempt.Keys,
                Engine = attempt.Peer.Engine,
                UsesPieces = accepted.HasFlag(KeyFeatures.Pieces),
                Proven = true,
            }
            : null;
        // Also where it was wrong: what was read is mixed into the state.
        Remove(attempt);
        if (key is null || !table.TryAdd(key))
            return SealFault.WrongKey;
        SealedPeer peer = table.GetOrAddPeer(address = attempt.Peer);
        (peer.Key, peer.ReceivedNs) = (key, nowNs);
        Completed++;
        return SealFault.None;
    }

    /// <summary>
    /// A peer says that it does not accept the key of an initiation. The attempt goes on: it is no proof.
    /// </summary>
    public void TakeRefusal(ulong echo)
    {
        foreach (Attempt attempt in _byPeer.Values)
        {
            if (attempt.Keys == policy.Keys && HandshakeFrames.EchoOf(attempt.Initiation) == echo)
                policy.NoteRefusal();
        }
    }

    /// <summary>Gives up on peers to which nothing was sent for long.</summary>
    public void Sweep(long nowNs)
    {
        foreach (Attempt attempt in _byPeer.Values)
            if (nowNs >= attempt.RetryNs + AbandonedNs)
                Remove(attempt);
    }

    public void Dispose() => Sweep(long.MaxValue);

    private Attempt Add(PeerAddress peer)
    {
        uint number;
        do number = random.NextKeyNumber(driver as IKeyNumberRange);
        while (table.FindKey(number) is not null || _byNumber.ContainsKey(number));
        ClusterKeys keys = policy.Keys;
        KeyFeatures offered = Ciphers | (FramePieces.AreNeeded(driver, peer) ? KeyFeatures.Pieces : 0);
        var attempt = new Attempt(peer, number, keys, HandshakeFrames.Start(keys.Secret, keys.Card), offered);
        keys.Card.CopyTo(attempt.Initiation);
        Span<byte> ephemeral = stackalloc byte[Noise.KeySize];
        random.Fill(ephemeral);
        attempt.Noise.WriteFirst(ephemeral, BitConverter.GetBytes(number), attempt.Initiation.AsSpan(KeyCard.Bytes));
        ephemeral.Clear();
        return _byPeer[peer] = _byNumber[number] = attempt;
    }

    private void Remove(Attempt attempt)
    {
        _byPeer.Remove(attempt.Peer);
        _byNumber.Remove(attempt.Number);
        attempt.Noise.Dispose();
    }

    private sealed record Attempt(PeerAddress Peer, uint Number, ClusterKeys Keys, Noise Noise, KeyFeatures Offered)
    {
        public byte[] Initiation { get; } = new byte[HandshakeFrames.InitiationBytes];

        public int Tries { get; set; }

        public long RetryNs { get; set; }
    }
}
