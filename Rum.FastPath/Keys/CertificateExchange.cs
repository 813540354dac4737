using System.Security.Cryptography;
using Rum.Core.Keys;

namespace Rum.FastPath.Keys;

/// <summary>
/// Lets the two ends of a stream vouch for their TLS certificates by a key of the cluster, so that they need no
/// authority. Both draw a nonce, so a recorded exchange, or a certificate out of a core dump, opens no other
/// connection; and strangers are gone before any public-key work. docs/internals/protocol.md, section 6.
/// </summary>
internal static class CertificateExchange
{
    // The transcript: magic, card, the initiator's nonce and fingerprint, the responder's.
    private const int CardAt = 8,
        InitiatorAt = CardAt + KeyCard.Bytes,
        ResponderAt = InitiatorAt + NonceBytes + Sha256.Size,
        TranscriptBytes = ResponderAt + NonceBytes + Sha256.Size,
        NonceBytes = 32;

    /// <summary>What the initiator's first bytes are; neither Orleans nor TLS begins so.</summary>
    public static ReadOnlySpan<byte> Magic => "RUM TLS1"u8;

    /// <summary>The end that connects, with the SHA-256 of its certificate. Null: the peer lacks the key.</summary>
    /// <exception cref="IOException">The stream ended.</exception>
    public static async Task<VouchedPeer?> InitiateAsync(
        Stream stream,
        ClusterKeys keys,
        byte[] fingerprint,
        CancellationToken cancellation
    )
    {
        byte[] transcript = new byte[TranscriptBytes];
        Magic.CopyTo(transcript);
        keys.Card.CopyTo(transcript.AsSpan(CardAt));
        WriteOwnPart(transcript.AsSpan(InitiatorAt), fingerprint);
        await stream.WriteAsync(transcript.AsMemory(..ResponderAt), cancellation).ConfigureAwait(false);
        await stream.ReadExactlyAsync(transcript.AsMemory(ResponderAt), cancellation).ConfigureAwait(false);
        (byte[] own, byte[] expected) = Proofs(keys.Secret, transcript);
        if (!await ReadsProofAsync(stream, expected, cancellation).ConfigureAwait(false))
            return null;
        await stream.WriteAsync(own, cancellation).ConfigureAwait(false);
        return PeerOf(transcript, ResponderAt);
    }

    /// <summary>The same for the silo's end.</summary>
    public static async Task<VouchedPeer?> RespondAsync(
        Stream stream,
        ClusterKeys keys,
        byte[] fingerprint,
        CancellationToken cancellation
    )
    {
        byte[] transcript = new byte[TranscriptBytes];
        await stream.ReadExactlyAsync(transcript.AsMemory(..ResponderAt), cancellation).ConfigureAwait(false);
        WriteOwnPart(transcript.AsSpan(ResponderAt), fingerprint);
        if (!transcript.AsSpan().StartsWith(Magic) || ProofsByCard(keys, transcript) is not var (expected, own))
            return null;
        await stream.WriteAsync((byte[])[.. transcript[ResponderAt..], .. own], cancellation).ConfigureAwait(false);
        return await ReadsProofAsync(stream, expected, cancellation).ConfigureAwait(false)
            ? PeerOf(transcript, InitiatorAt)
            : null;
    }

    private static void WriteOwnPart(Span<byte> to, byte[] fingerprint)
    {
        SystemRandom.Fill(to[..NonceBytes]);
        fingerprint.CopyTo(to.Slice(NonceBytes, Sha256.Size));
    }

    private static async Task<bool> ReadsProofAsync(Stream stream, byte[] expected, CancellationToken cancellation)
    {
        byte[] proof = new byte[Sha256.Size];
        await stream.ReadExactlyAsync(proof, cancellation).ConfigureAwait(false);
        return CryptographicOperations.FixedTimeEquals(proof, expected);
    }

    private static (byte[] Initiator, byte[] Responder)? ProofsByCard(ClusterKeys keys, byte[] transcript)
    {
        Span<byte> secret = stackalloc byte[Sha256.Size];
        if (!keys.TryFind(transcript.AsSpan(CardAt..InitiatorAt), secret))
            return null;
        (byte[], byte[]) proofs = Proofs(secret, transcript);
        CryptographicOperations.ZeroMemory(secret);
        return proofs;
    }

    private static (byte[] Initiator, byte[] Responder) Proofs(ReadOnlySpan<byte> secret, byte[] transcript)
    {
        Span<byte> key = stackalloc byte[Sha256.Size];
        Sha256.Derive(secret, "rum certificates"u8, key);
        (byte[] Initiator, byte[] Responder) proofs = (new byte[Sha256.Size], new byte[Sha256.Size]);
        Sha256.Hmac(key, "initiator"u8, transcript, proofs.Initiator);
        Sha256.Hmac(key, "responder"u8, transcript, proofs.Responder);
        CryptographicOperations.ZeroMemory(key);
        return proofs;
    }

    private static VouchedPeer PeerOf(ReadOnlySpan<byte> transcript, int partAt) =>
        new(
            transcript.Slice(partAt + NonceBytes, Sha256.Size).ToArray(),
            ClusterKeys.OwnerIn(transcript[CardAt..]),
            ClusterKeys.RootIn(transcript[CardAt..])
        );
}
