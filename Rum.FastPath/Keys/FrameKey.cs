using System.Buffers.Binary;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// What one handshake gave: a key for each direction between two sockets. Each frame is sealed under a packet number of
/// its own, counted here and nowhere else, so that no two of a key have the same. One thread.
/// </summary>
internal sealed unsafe class FrameKey : IDisposable
{
    /// <summary>Bytes of the header that are sealed with the payload: all but the tag itself.</summary>
    private const int Authentic = FrameHeader.Size - 16;

    // AES-GCM is safe for FramesMax frames of a page; the rest above RenewFrames is time for the next handshake.
    private const ulong FramesMax = 1UL << 28,
        RenewFrames = 1UL << 26;
    private const long LifeNs = 300_000_000_000,
        RenewNs = 120_000_000_000;

    // Prepared: what is sent, what is received.
    private byte* _memory = KeyMemory.Rent();
    private ReplayWindow _received;

    /// <summary>Splits what a handshake agreed upon.</summary>
    public FrameKey(Noise handshake, uint number, uint theirs, bool initiated, KeyOwner owner, long bornNs)
    {
        (Number, Theirs, Initiated, Owner, BornNs) = (number, theirs, initiated, owner, bornNs);
        byte* sent = _memory,
            received = _memory + SealLibrary.KeyBytes;
        if (initiated)
            handshake.Split(sent, received);
        else
            handshake.Split(received, sent);
    }

    /// <summary>By which the other side names this key in its frames.</summary>
    public uint Number { get; }

    /// <summary>By which this side names it.</summary>
    public uint Theirs { get; }

    /// <summary>Whether this side began the handshake; it is who sees to the next one.</summary>
    public bool Initiated { get; }

    /// <summary>Whose key the other side has.</summary>
    public KeyOwner Owner { get; }

    /// <summary>The id of the root key that the handshake went back to.</summary>
    public required ulong Root { get; init; }

    /// <summary>The tenant that the other side has proved to be, or null.</summary>
    public TenantEntry? Tenant { get; init; }

    /// <summary>The keys with which this side began the handshake; null if the other side began.</summary>
    public ClusterKeys? MadeWith { get; init; }

    /// <summary>The engine of the silo that this side made it with.</summary>
    public int Engine { get; init; }

    /// <summary>Whether both sides send long frames as <see cref="FramePieces"/>.</summary>
    public bool UsesPieces { get; init; }

    public long BornNs { get; }

    /// <summary>Higher in keys that came into the table later.</summary>
    public long Serial { get; set; }

    /// <summary>
    /// Whether a frame under it has come: before that who answered doesn't know whether its answer arrived.
    /// </summary>
    public bool Proven { get; set; }

    /// <summary>Frames sent.</summary>
    public ulong Sent { get; private set; }

    /// <summary>The most frames of a direction.</summary>
    public ulong Used => Math.Max(Sent, _received.Highest);

    public bool IsErased => _memory == null;

    public bool IsExpired(long nowNs) => nowNs - BornNs > LifeNs || Used > FramesMax;

    /// <summary>
    /// Whether it is time for the next key. Where both sides could begin, the last initiator is first.
    /// </summary>
    public bool NeedsRenewal(long nowNs) =>
        nowNs - BornNs > RenewNs + (Initiated ? 0 : RenewNs / 8)
        || Used > RenewFrames + (Initiated ? 0 : RenewFrames / 8);

    /// <summary>
    /// Seals a frame: the header in its place, the payload from where it stands to <paramref name="to"/>.
    /// </summary>
    public void Seal(FrameHeader* header, byte* payload, byte* to, SealDefect defect)
    {
        ulong number = ++Sent;
        if (defect == SealDefect.RepeatsNumbers)
            number = (number + 63) / 64;
        header->Flags |= FrameFlags.Tagged | FrameFlags.Encrypted;
        ((EncryptedFrame*)header)->KeyId = Theirs;
        header->PacketNumber = number;
        byte* nonce = stackalloc byte[12];
        WriteNonce(nonce, number);
        SealLibrary.rum_seal(_memory, nonce, header, Authentic, payload, to, header->Length, (byte*)&header->TagLow);
    }

    /// <summary>
    /// Opens a frame likewise; <paramref name="to"/> may be the payload itself. The frame is then as it was before it
    /// was sealed, but for number and tag.
    /// </summary>
    public SealFault Open(FrameHeader* header, byte* payload, byte* to, SealDefect defect)
    {
        ulong number = header->PacketNumber;
        if (!_received.IsNew(number) && defect != SealDefect.TakesReplays)
            return SealFault.Replayed;
        byte* nonce = stackalloc byte[12];
        WriteNonce(nonce, number);
        if (
            SealLibrary.rum_seal_open(
                _memory + SealLibrary.KeyBytes,
                nonce,
                header,
                Authentic,
                payload,
                to,
                header->Length,
                (byte*)&header->TagLow
            ) == 0
        )
            return SealFault.Broken;
        // Not before: else whoever made up a high number would shut out all frames below it.
        _received.Take(number);
        header->Flags &= ~(FrameFlags.Tagged | FrameFlags.Encrypted);
        ((PlainFrame*)header)->Checksum = 0;
        return SealFault.None;
    }

    public void Dispose()
    {
        KeyMemory.Return(_memory);
        _memory = null;
    }

    private static void WriteNonce(byte* nonce, ulong number)
    {
        *(uint*)nonce = 0;
        BinaryPrimitives.WriteUInt64BigEndian(new Span<byte>(nonce + 4, 8), number);
    }
}
