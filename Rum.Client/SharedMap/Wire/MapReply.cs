using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.SharedMap.Wire;

/// <summary>
/// A reply frame, little-endian: <c>length:4 id:4 status:1 version:8 payload</c>. The payload is a value, or the reason
/// for a failure. Id 0 is a heartbeat or the end of the handshake; its version is <see cref="Protocol2"/>.
/// </summary>
internal readonly record struct MapReply(uint Id, MapStatus Status, long Version, ReadOnlyMemory<byte> Payload)
{
    public const int HeaderBytes = 17;

    /// <summary>Announces that every silo of the cluster understands protocol 2.</summary>
    public const long Protocol2 = 2;

    public int Bytes => HeaderBytes + Payload.Length;

    public string Reason => Encoding.UTF8.GetString(Payload.Span);

    /// <summary>The value's length if this reply is <see cref="Oversized"/>; otherwise 0.</summary>
    public long OversizedBytes => Status == MapStatus.Deferred ? Version : 0;

    /// <summary>Whether a write met a quota or full silos, as opposed to a limit of its map.</summary>
    public bool LacksClusterMemory => Status == MapStatus.OutOfMemory && Version == 0;

    public static MapReply OutOfMemory(uint id, string reason, bool isLimit) =>
        new(id, MapStatus.OutOfMemory, isLimit ? 1 : 0, Encoding.UTF8.GetBytes(reason));

    /// <summary>The value exceeds <see cref="MapRequest.ValueBytesMax"/>. Only silos receive this reply.</summary>
    public static MapReply Oversized(uint id, int valueBytes) => new(id, MapStatus.Deferred, valueBytes, default);

    public static MapReply Failure(uint id, MapStatus status, string reason) =>
        new(id, status, 0, Encoding.UTF8.GetBytes(reason));

    /// <summary>Reads the first of some complete frames, and removes it from them.</summary>
    public static MapReply Take(ref ReadOnlyMemory<byte> frames)
    {
        ReadOnlySpan<byte> frame = frames.Span;
        int length = ReadInt32LittleEndian(frame);
        var reply = new MapReply(
            ReadUInt32LittleEndian(frame[4..]),
            (MapStatus)frame[8],
            ReadInt64LittleEndian(frame[9..]),
            frames[HeaderBytes..length]
        );
        frames = frames[length..];
        return reply;
    }

    public static byte[] Encode(ReadOnlySpan<MapReply> replies)
    {
        int bytes = 0;
        foreach (ref readonly MapReply reply in replies)
            bytes += reply.Bytes;
        byte[] frames = GC.AllocateUninitializedArray<byte>(bytes);
        Span<byte> frame = frames;
        foreach (ref readonly MapReply reply in replies)
        {
            WriteInt32LittleEndian(frame, reply.Bytes);
            WriteUInt32LittleEndian(frame[4..], reply.Id);
            frame[8] = (byte)reply.Status;
            WriteInt64LittleEndian(frame[9..], reply.Version);
            reply.Payload.Span.CopyTo(frame[HeaderBytes..]);
            frame = frame[reply.Bytes..];
        }
        return frames;
    }
}
