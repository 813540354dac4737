using System.Buffers.Binary;

namespace Rum.SharedMap.Wire;

/// <summary>Splits a stream into frames that begin with their length. One reader at a time.</summary>
internal sealed class FrameReader(Stream stream)
{
    private const int BufferBytes = 32 << 10;

    private byte[] _buffer = new byte[BufferBytes];
    private int _returned,
        _filled;
    private long _reads;

    /// <summary>Rises whenever bytes arrive. Any thread.</summary>
    public long Reads => Volatile.Read(ref _reads);

    /// <summary>One or more complete frames, valid until the next call.</summary>
    /// <param name="reserve">Awaited before the buffer grows for a large frame, which is then returned alone.</param>
    /// <exception cref="IOException">The stream has ended.</exception>
    /// <exception cref="InvalidDataException">A length is out of range.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(Func<int, Task>? reserve = null)
    {
        DropReturned();
        while (NeedsBytes(out int length))
        {
            if (length > _buffer.Length && reserve is not null)
                await reserve(length).ConfigureAwait(false);
            Advance(await stream.ReadAsync(SpaceFor(length)).ConfigureAwait(false));
        }
        return _buffer.AsMemory(0, _returned);
    }

    /// <inheritdoc cref="ReadAsync"/>
    public ReadOnlyMemory<byte> Read()
    {
        DropReturned();
        while (NeedsBytes(out int length))
            Advance(stream.Read(SpaceFor(length).Span));
        return _buffer.AsMemory(0, _returned);
    }

    private void DropReturned()
    {
        _filled -= _returned;
        byte[] kept = _buffer.Length > BufferBytes && _filled < BufferBytes ? new byte[BufferBytes] : _buffer;
        _buffer.AsSpan(_returned, _filled).CopyTo(kept);
        _buffer = kept;
    }

    private bool NeedsBytes(out int nextLength) => (_returned = CompleteBytes(out nextLength)) == 0;

    private Memory<byte> SpaceFor(int nextLength)
    {
        if (nextLength > _buffer.Length)
            Array.Resize(ref _buffer, nextLength);
        return _buffer.AsMemory(_filled);
    }

    private void Advance(int read)
    {
        if (read == 0)
            throw new EndOfStreamException("the peer closed the connection");
        _filled += read;
        Volatile.Write(ref _reads, _reads + 1);
    }

    private int CompleteBytes(out int nextLength)
    {
        int end = 0;
        for (nextLength = 0; _filled - end >= sizeof(int); end += nextLength)
        {
            nextLength = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(end));
            if (nextLength is < MapReply.HeaderBytes or > MapRequest.BytesMax)
                throw new InvalidDataException($"a message claims a length of {nextLength} bytes");
            if (nextLength > _filled - end)
                break;
        }
        return end;
    }
}
