using System.Buffers.Binary;
using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// One side of a handshake as the Noise protocol framework (revision 34) says under the name
/// Noise_NNpsk0_25519_AESGCM_SHA256: two messages, each with a payload, after which both sides have the same two keys.
/// Who doesn't know the secret that both begin with can neither make nor read one, and who learns it later reads
/// nothing of what was sent before.
/// </summary>
internal sealed unsafe class Noise : IDisposable
{
    /// <summary>Bytes of a message beyond its payload.</summary>
    public const int Overhead = KeySize + TagSize;

    /// <summary>Bytes of a secret, and of a point.</summary>
    public const int KeySize = 32;

    private const int TagSize = 16,
        CipherAt = KeyMemory.Piece - SealLibrary.KeyBytes;

    // All secrets in one piece: the chaining key, the hash, this side's key and point, the other's point; behind them
    // the cipher's prepared key.
    private byte* _memory = KeyMemory.Rent();
    private ulong _nonce;

    public Noise(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> prologue)
    {
        "Noise_NNpsk0_25519_AESGCM_SHA256"u8.CopyTo(Hash);
        Hash.CopyTo(Chain);
        MixHash(prologue);
        // The token psk, with which the first message begins. Its cipher key is not computed, because the token e
        // replaces it before any use.
        Span<byte> mixed = stackalloc byte[KeySize];
        Expand(secret, mixed);
        MixHash(mixed);
    }

    /// <summary>Copies a handshake that has neither written nor read a message.</summary>
    public Noise(Noise start)
    {
        start.Chain.CopyTo(Chain);
        start.Hash.CopyTo(Hash);
    }

    /// <summary>The cipher of the frames to come: 0 for AES-256-GCM, or AEGIS-256 with 1, 2 or 4 lanes.</summary>
    public uint AegisLanes { get; private set; }

    private Span<byte> Chain => new(_memory, KeySize);

    private Span<byte> Hash => new(_memory + KeySize, KeySize);

    private Span<byte> Own => new(_memory + (2 * KeySize), KeySize);

    private ReadOnlySpan<byte> OwnPoint => new(_memory + (3 * KeySize), KeySize);

    /// <summary>
    /// Who begins: writes the first message, <see cref="Overhead"/> bytes longer than its payload.
    /// <paramref name="drawn"/>: 32 random bytes, used for nothing else.
    /// </summary>
    public void WriteFirst(ReadOnlySpan<byte> drawn, ReadOnlySpan<byte> payload, Span<byte> to) =>
        Write(drawn, payload, to, second: false);

    /// <summary>
    /// Who answers: reads it. False: it isn't from somebody who knows the secret, which is found out without a
    /// multiplication on the curve.
    /// </summary>
    public bool ReadFirst(ReadOnlySpan<byte> message, Span<byte> payload) => Read(message, payload, second: false);

    /// <summary>Between the two messages, so that the second one authenticates the choice.</summary>
    public void ChooseCipher(KeyFeatures agreed)
    {
        if (agreed.HasFlag(KeyFeatures.AegisX4))
            UseAegis(4, "AEGIS-256X4"u8);
        else if (agreed.HasFlag(KeyFeatures.AegisX2))
            UseAegis(2, "AEGIS-256X2"u8);
        else if (agreed.HasFlag(KeyFeatures.Aegis))
            UseAegis(1, "AEGIS-256"u8);
    }

    /// <summary>Who answers: writes the second message. False: the other side's point is none to agree with.</summary>
    public bool WriteSecond(ReadOnlySpan<byte> drawn, ReadOnlySpan<byte> payload, Span<byte> to) =>
        Write(drawn, payload, to, second: true);

    /// <summary>Who began: reads it.</summary>
    public bool ReadSecond(ReadOnlySpan<byte> message, Span<byte> payload) => Read(message, payload, second: true);

    /// <summary>Prepares the keys of the frames to come: of who began, and of who answered.</summary>
    public void Split(byte* first, byte* second)
    {
        Span<byte> one = stackalloc byte[KeySize],
            two = stackalloc byte[KeySize];
        Expand(Chain, default, one, two);
        fixed (byte* secret = one)
            SealLibrary.rum_seal_prepare(first, secret);
        fixed (byte* secret = two)
            SealLibrary.rum_seal_prepare(second, secret);
        one.Clear();
        two.Clear();
        SealLibrary.rum_seal_use_aegis(first, AegisLanes);
        SealLibrary.rum_seal_use_aegis(second, AegisLanes);
    }

    public void Dispose()
    {
        KeyMemory.Return(_memory);
        _memory = null;
    }

    private bool Write(ReadOnlySpan<byte> drawn, ReadOnlySpan<byte> payload, Span<byte> to, bool second)
    {
        drawn.CopyTo(Own);
        Invariant.Check(SealLibrary.rum_seal_agree(_memory + (3 * KeySize), _memory + (2 * KeySize), null) != 0);
        OwnPoint.CopyTo(to);
        if (!MixPoints(OwnPoint, second))
            return false;
        Span<byte> text = to.Slice(KeySize, payload.Length + TagSize);
        byte* nonce = stackalloc byte[12];
        NextNonce(nonce);
        fixed (
            byte* from = payload,
                sealed_ = text
        )
            SealLibrary.rum_seal(
                _memory + CipherAt,
                nonce,
                _memory + KeySize,
                KeySize,
                from,
                sealed_,
                (nuint)payload.Length,
                sealed_ + payload.Length
            );
        MixHash(text);
        return true;
    }

    private bool Read(ReadOnlySpan<byte> message, Span<byte> payload, bool second)
    {
        if (message.Length != payload.Length + Overhead)
            return false;
        message[..KeySize].CopyTo(new Span<byte>(_memory + (4 * KeySize), KeySize));
        if (!MixPoints(message[..KeySize], second))
            return false;
        ReadOnlySpan<byte> text = message[KeySize..];
        byte* nonce = stackalloc byte[12];
        NextNonce(nonce);
        fixed (
            byte* from = text,
                to = payload
        )
        {
            if (
                SealLibrary.rum_seal_open(
                    _memory + CipherAt,
                    nonce,
                    _memory + KeySize,
                    KeySize,
                    from,
                    to,
                    (nuint)payload.Length,
                    from + payload.Length
                ) == 0
            )
                return false;
        }
        MixHash(text);
        return true;
    }

    /// <summary>The tokens e and, in the second message, ee.</summary>
    private bool MixPoints(ReadOnlySpan<byte> sent, bool second)
    {
        MixHash(sent);
        Span<byte> key = stackalloc byte[KeySize];
        Expand(sent, key);
        if (second)
        {
            byte* shared = stackalloc byte[KeySize];
            if (SealLibrary.rum_seal_agree(shared, _memory + (2 * KeySize), _memory + (4 * KeySize)) == 0)
                return false;
            Expand(new ReadOnlySpan<byte>(shared, KeySize), key);
            new Span<byte>(shared, KeySize).Clear();
        }
        SetKey(key);
        return true;
    }

    private void UseAegis(uint lanes, ReadOnlySpan<byte> name)
    {
        AegisLanes = lanes;
        MixHash(name);
    }

    private void MixHash(ReadOnlySpan<byte> data)
    {
        Span<byte> sum = stackalloc byte[KeySize];
        Sha256.Hash(Hash, data, sum);
        sum.CopyTo(Hash);
    }

    /// <summary>Derives a new chaining key and one more output.</summary>
    private void Expand(ReadOnlySpan<byte> secret, Span<byte> output) => Expand(Chain, secret, Chain, output);

    /// <summary>The framework's HKDF with two outputs, which may overlap the inputs.</summary>
    private static void Expand(ReadOnlySpan<byte> chain, ReadOnlySpan<byte> secret, Span<byte> first, Span<byte> second)
    {
        Span<byte> extracted = stackalloc byte[KeySize];
        Sha256.Hmac(chain, secret, default, extracted);
        Sha256.Hmac(extracted, [1], default, first);
        Sha256.Hmac(extracted, first, [2], second);
        extracted.Clear();
    }

    private void SetKey(Span<byte> key)
    {
        fixed (byte* secret = key)
            SealLibrary.rum_seal_prepare(_memory + CipherAt, secret);
        key.Clear();
        _nonce = 0;
    }

    private void NextNonce(byte* nonce)
    {
        *(uint*)nonce = 0;
        BinaryPrimitives.WriteUInt64BigEndian(new Span<byte>(nonce + 4, 8), _nonce++);
    }
}
