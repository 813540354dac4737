using Rum.Core.Keys;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>The frames of a handshake: an initiation and its response. docs/internals/protocol.md, section 6.</summary>
internal static unsafe class HandshakeFrames
{
    /// <summary>Whose key, then the Noise message with the initiator's number for the new key.</summary>
    public const int InitiationBytes = KeyCard.Bytes + Noise.Overhead + sizeof(uint);

    /// <summary>Shorter than the initiation, so that silos amplify nothing.</summary>
    public const int ResponseBytes = Noise.Overhead + sizeof(uint);

    /// <summary>Starts either side. The prologue binds protocol, version and whose key it is.</summary>
    public static Noise Start(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> card)
    {
        ReadOnlySpan<byte> protocol = "rum frames 1"u8;
        Span<byte> prologue = stackalloc byte[protocol.Length + KeyCard.Bytes];
        protocol.CopyTo(prologue);
        card.CopyTo(prologue[protocol.Length..]);
        return new Noise(secret, prologue);
    }

    /// <summary>What a refusal repeats of an initiation: only a host that has seen it can claim to refuse it.</summary>
    public static ulong EchoOf(ReadOnlySpan<byte> initiation) =>
        System.Runtime.InteropServices.MemoryMarshal.Read<ulong>(initiation[KeyCard.Bytes..]) | 1;

    /// <summary>Sends one frame about a key's number. What the driver doesn't take is lost.</summary>
    public static void Send(
        IDriver driver,
        PeerAddress to,
        FrameType type,
        uint number,
        ReadOnlySpan<byte> payload,
        ulong refused = 0,
        KeyFeatures features = KeyFeatures.None
    )
    {
        KeysFrame keys;
        FrameCodec.Start(&keys.Header, type);
        ((AnyRequest*)&keys)->Engine = (byte)to.Engine;
        keys.KeyId = number;
        keys.RefusedEcho = refused;
        keys.Features = features;
        keys.Header.Length = (ushort)payload.Length;
        keys.Header.MessageLength = (uint)payload.Length;
        fixed (byte* start = payload)
        {
            var frame = new TxFrame
            {
                Peer = to,
                Header = (byte*)&keys,
                Payload = start,
                PayloadLength = payload.Length,
            };
            _ = driver.Send(new ReadOnlySpan<TxFrame>(in frame));
        }
    }
}
