using System.Buffers;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// The gets of one call whose values exceed what was reserved for them. A value's length is known only to its
/// partition, which reports it instead of the value; the get is repeated when that much is reserved.
/// </summary>
internal sealed class OversizedGets
{
    private const int CallBytesMax = 1 << 20;

    private readonly Queue<MapRequest> _gets = new();

    public bool IsEmpty => _gets.Count == 0;

    /// <summary>Keeps the gets that must be repeated, and returns the other requests' replies.</summary>
    public byte[] Extract(ReadOnlyMemory<byte> requests, byte[] replies)
    {
        if (!AnyIn(replies))
            return replies;
        List<MapReply> final = [];
        for (ReadOnlyMemory<byte> rest = replies; !rest.IsEmpty; )
        {
            (MapRequest request, MapReply reply) = (MapRequest.Take(ref requests), MapReply.Take(ref rest));
            // The margin lets a get catch up with a value that keeps growing.
            if (reply.OversizedBytes is > 0 and long bytes)
                _gets.Enqueue(request with { ValueBytesMax = Math.Min(bytes + (bytes / 16), MapLimits.ValueBytesMax) });
            else
                final.Add(reply);
        }
        return MapReply.Encode([.. final]);
    }

    /// <summary>Removes the gets of the next call.</summary>
    public (byte[] Frames, int ValueBytes) Take()
    {
        var frames = new ArrayBufferWriter<byte>();
        int bytes = 0;
        while (_gets.TryPeek(out MapRequest get) && (bytes == 0 || bytes + get.ValueBytesMax <= CallBytesMax))
        {
            _gets.Dequeue().WriteTo(frames.GetSpan(get.Bytes));
            frames.Advance(get.Bytes);
            bytes += (int)get.ValueBytesMax;
        }
        return (frames.WrittenSpan.ToArray(), bytes);
    }

    private static bool AnyIn(ReadOnlyMemory<byte> replies)
    {
        while (!replies.IsEmpty)
        {
            if (MapReply.Take(ref replies).OversizedBytes > 0)
                return true;
        }
        return false;
    }
}
