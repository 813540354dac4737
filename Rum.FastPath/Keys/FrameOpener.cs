using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>The one place where frames are opened, and where it is decided whose they are. One thread.</summary>
internal sealed unsafe class FrameOpener(
    DriverTraits traits,
    SealPolicy policy,
    KeyTable table,
    PageJoiner joiner,
    SealedDriverOptions options
)
{
    // A program that has ended may leave its port to one with another key or none; a silent one that is still there
    // makes a new key at once.
    private const long SilentNs = 5_000_000_000;

    /// <summary>Keys of handshakes that others began, and then used.</summary>
    public long KeysProven { get; private set; }

    /// <summary>Frames taken from peers without a key.</summary>
    public long PlainFrames { get; private set; }

    /// <summary>Opens a sealed frame to where its payload belongs: that saves the copy out of the driver.</summary>
    public SealFault Open(ref RxFrame frame, long nowNs)
    {
        var header = (FrameHeader*)frame.Header;
        if (table.FindKey(((EncryptedFrame*)header)->KeyId) is not { } key)
            return SealFault.UnknownKey;
        byte* to = joiner.Destination(frame);
        SealFault fault = key.Open(header, frame.Payload, to, options.Defect);
        if (fault != SealFault.None)
            return fault;
        frame.Payload = to;
        // Each of the programs behind one address must be answered under its own key.
        if (traits.SharesAddresses && !key.Initiated)
            frame.Peer = frame.Peer with { Extra = key.Number };
        SealedPeer peer = table.GetOrAddPeer(frame.Peer with { Engine = key.Engine });
        // A tenant that spoofs another's address would get that one's answers under its own key.
        if (peer.Key is { } present && present.Owner != key.Owner && nowNs - peer.ReceivedNs <= SilentNs)
            return SealFault.Forbidden;
        frame.Owner = key.Owner;
        if (options.Private)
            peer.Proof = key;
        peer.ReceivedNs = nowNs;
        if (!key.Proven)
        {
            key.Proven = true;
            KeysProven++;
        }
        // Answers go where the frame came from, under the newest key that the other side surely has.
        if (peer.Key is null || peer.Key.Owner != key.Owner || peer.Key.Serial < key.Serial)
            peer.Key = key;
        return Authorize(frame);
    }

    /// <summary>Judges a frame without a seal.</summary>
    public SealFault AdmitPlain(ref RxFrame frame, long nowNs)
    {
        // Where nobody else can read or write, frames are plain once a sealed one has proved the key.
        if (options.Private && table.FindPeer(frame.Peer) is { Proof: { } proof } proven)
        {
            proven.IsPlain = true;
            frame.Owner = proof.Owner;
            return Authorize(frame);
        }
        frame.Owner = default;
        if (policy.Rule == SealRule.Require)
            return SealFault.Plain;
        // Other faults, such as another version, are for the driver's user to answer.
        if (
            FrameCodec.Check(frame.Header, frame.Payload, frame.PayloadLength, traits.Checksummed)
            == FrameFault.Checksum
        )
            return SealFault.Broken;
        if (table.FindPeer(frame.Peer) is { Key: not null } peer && nowNs - peer.ReceivedNs > SilentNs)
            peer.Key = null;
        PlainFrames++;
        return SealFault.None;
    }

    private SealFault Authorize(in RxFrame frame) =>
        FrameRights.Permit(
            frame.Owner,
            (FrameHeader*)frame.Header,
            frame.PayloadLength == 0 ? null : frame.Payload,
            policy
        )
            ? SealFault.None
            : SealFault.Forbidden;
}
