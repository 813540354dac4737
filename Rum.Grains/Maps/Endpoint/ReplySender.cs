using System.Buffers;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Gathers a connection's replies into few writes, and releases each one's reservation when it has left the queue. The
/// reservations bound the queue. A failed write closes the stream, which its reader notices. Any thread.
/// </summary>
internal sealed class ReplySender(Stream stream) : IThreadPoolWorkItem
{
    private const int WriteBytesMax = 32 << 10;

    private readonly Queue<(byte[] Frames, BufferBudget? Budget, int Reserved)> _queue = new();
    private volatile bool _sending,
        _failed;
    private int _offset;
    private long _writes;

    public bool IsSending => _sending;

    public bool HasFailed => _failed;

    /// <summary>Rises whenever the client accepts bytes.</summary>
    public long Writes => Volatile.Read(ref _writes);

    /// <summary>Queues frames. With <paramref name="gather"/>, work that is already scheduled runs first.</summary>
    public void Send(byte[] frames, BufferBudget? budget, int reserved, bool gather)
    {
        lock (_queue)
        {
            _queue.Enqueue((frames, budget, reserved));
            if (_sending)
                return;
            _sending = true;
        }
        if (gather)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        else
            _ = FlushAsync();
    }

    void IThreadPoolWorkItem.Execute() => _ = FlushAsync();

    private async Task FlushAsync()
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(WriteBytesMax);
        while (Fill(buffer) is > 0 and int bytes)
        {
            try
            {
                if (!_failed)
                    await stream.WriteAsync(buffer.AsMemory(0, bytes)).ConfigureAwait(false);
                Interlocked.Increment(ref _writes);
            }
            // However writing ends, the queue must drain: other clients wait for its reservations.
            catch (Exception)
            {
                _failed = true;
                await stream.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }

    private int Fill(Span<byte> buffer)
    {
        lock (_queue)
        {
            int filled = 0;
            while (filled < buffer.Length && _queue.TryPeek(out var next))
            {
                int bytes = Math.Min(buffer.Length - filled, next.Frames.Length - _offset);
                next.Frames.AsSpan(_offset, bytes).CopyTo(buffer[filled..]);
                filled += bytes;
                if ((_offset += bytes) < next.Frames.Length)
                    break;
                _offset = 0;
                _queue.Dequeue().Budget?.Release(next.Reserved);
            }
            _sending = filled > 0;
            return filled;
        }
    }
}
