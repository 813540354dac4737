using System.Buffers;

namespace Rum.SharedMap.Wire;

/// <summary>
/// Gathers the frames of concurrent senders into few writes. A failed write closes the stream, which its reader
/// notices. Any thread.
/// </summary>
internal sealed class FrameWriter(Stream stream) : IThreadPoolWorkItem
{
    private const int QueuedBytesMax = 1 << 20;

    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _queued = new(),
        _sending = new();
    private TaskCompletionSource? _drained;
    private bool _flushing,
        _failed;

    /// <summary>Completes when the queue is below its bound. Senders await it before they write.</summary>
    public Task Capacity
    {
        get
        {
            lock (_lock)
            {
                return _queued.WrittenCount < QueuedBytesMax
                    ? Task.CompletedTask
                    : (_drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
    }

    /// <summary>Queues a request. With <paramref name="gather"/>, work that is already scheduled runs first.</summary>
    public void Write(in MapRequest request, bool gather)
    {
        lock (_lock)
        {
            if (_failed)
                return;
            request.WriteTo(_queued.GetSpan(request.Bytes));
            _queued.Advance(request.Bytes);
            if (Interlocked.Exchange(ref _flushing, true))
                return;
        }
        BeginFlush(gather);
    }

    void IThreadPoolWorkItem.Execute() => _ = FlushAsync();

    private void BeginFlush(bool gather)
    {
        if (gather)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        else
            _ = FlushAsync();
    }

    private async Task FlushAsync()
    {
        try
        {
            while (TryTakeQueued())
                await stream.WriteAsync(_sending.WrittenMemory).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            lock (_lock)
                _failed = true;
            TryTakeQueued();
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    private bool TryTakeQueued()
    {
        lock (_lock)
        {
            _sending.ResetWrittenCount();
            (_queued, _sending) = (_sending.Capacity > QueuedBytesMax ? new() : _sending, _queued);
            _drained?.SetResult();
            _drained = null;
            return _flushing = _sending.WrittenCount > 0;
        }
    }
}
