using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Rum.Core;
using Tsavorite.core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// A read or write of the engine on its way to the silos. They are used again and again: the data path allocates
/// nothing.
/// </summary>
internal sealed unsafe class DeviceRequest
{
    // What the engine takes for "an input or output error", as in errno.h.
    private const uint InputOutputError = 5;

    // A commit begins when no command is left to serve. During a longer one, others are likely to arrive.
    private const int AwaitedBytesMax = 16 * Layout.PageSize;

    private static readonly ConcurrentBag<DeviceRequest> s_free = [];
    private static readonly RumFileCompletion s_done = static (state, bytes, error) =>
        ((DeviceRequest)state!).Done(bytes, error);

    private SiloDevice? _device;
    private DeviceIOCompletionCallback? _callback;
    private object? _context;
    private long _offset;
    private nint _memory;
    private int _length,
        _partStart,
        _partEnd;
    private bool _writes;
    private uint _code,
        _done;
    private Exception? _error;

    private DeviceRequest() { }

    /// <summary>Starts one; the callback comes on any thread, maybe before this returns.</summary>
    public static void Start(
        SiloDevice device,
        bool writes,
        long offset,
        nint memory,
        uint length,
        DeviceIOCompletionCallback callback,
        object context
    )
    {
        if (!s_free.TryTake(out DeviceRequest? request))
            request = new DeviceRequest();
        request._device = device;
        request._writes = writes;
        request._offset = offset;
        request._memory = memory;
        request._length = (int)length;
        request._partStart = 0;
        request.Holds = writes || offset + length > device.LogEnd - device.SectorSize;
        request._callback = callback;
        request._context = context;
        if (writes || !device.Held.TryHold(request, offset, length))
            request.Queue();
    }

    /// <summary>Sends it in its turn.</summary>
    public void Queue() => _device!.Order.Send(this);

    /// <summary>Whether later ones may have to wait for it: a write, or a read of where the next write goes.</summary>
    public bool Holds { get; private set; }

    /// <summary>Whether it has to wait for an earlier one of the same <see cref="WriteOrder"/> that holds.</summary>
    public bool Follows(DeviceRequest other) =>
        (_writes && _device!.WritesInOrder)
        || (_device == other._device && _offset < other._offset + other._length && other._offset < _offset + _length);

    /// <summary>Sends it, for the first time or again.</summary>
    public void Send()
    {
        // What follows a write that was dropped must not reach the silos.
        if (_device!.Store is { IsEmbedded: true, LostBecause: { } lost })
        {
            Fail(lost);
            return;
        }
        // Of two pages, a start gets to the second only through the first.
        _partEnd =
            _writes && _length > 2 * Layout.PageSize && _device.Barrier is { } barrier
                ? (int)(barrier.PartEnd(_offset + _partStart, _offset + _length) - _offset)
                : _length;
        int part = _partEnd - _partStart;
        try
        {
            if (_writes && _device.IsAppendLog && _length <= AwaitedBytesMax)
                _device.File.WriteAwaited(_offset + _partStart, _memory + _partStart, part, s_done, this);
            else if (_writes)
                _device.File.Write(_offset + _partStart, _memory + _partStart, part, s_done, this);
            else
                _device.File.Read(_offset, _memory, _length, s_done, this);
        }
        catch (Exception e) when (e is RumException or ObjectDisposedException)
        {
            // The engine takes an exception here for its own fault, and ends the process.
            End(InputOutputError, 0, e);
        }
    }

    private void Done(int bytes, RumException? error)
    {
        // The engine never writes again what it was told has failed, and nothing else would write it: full silos are
        // waited out.
        if (_writes && error is OutOfRemoteMemoryException full)
            _device!.Store.Wait(this, full);
        else if (error is not null)
            Fail(error);
        else if ((_partStart = _partEnd) < _length)
            Send();
        else
            Succeed(bytes);
    }

    private void Succeed(int bytes)
    {
        // Nothing was written behind a file's end; the engine reads whole pages there, and must not find what its
        // buffer held before.
        bytes = (int)Math.Clamp(_device!.LogEnd - _offset, 0, bytes);
        if (!_writes && bytes < _length)
            Unsafe.InitBlockUnaligned((byte*)_memory + bytes, 0, (uint)(_length - bytes));
        if (_writes && _device.LogEnd != long.MaxValue)
            _device.LogEnd = _offset + _length;
        if (!_writes)
            _device.AfterRead?.Invoke(_offset, _memory, _length);
        _device.Store.Count(_writes, _length);
        End(0, (uint)_length, null);
    }

    private void Fail(RumException error)
    {
        SiloStore store = _device!.Store;
        if (
            error.Error is RumError.SessionExpired or RumError.Fenced
            || (store.IsEmbedded && (_writes || error is ShardLostException))
        )
            store.Lose(error);
        else
            store.Report(_writes, _device.File.Name, _offset, _length, error);
        // No later write could be acknowledged.
        if (_writes && _device.IsAppendLog)
            store.Lose(error);
        if (_writes && store.IsEmbedded)
            End(0, (uint)_length, null);
        else
            End(InputOutputError, 0, error);
    }

    private void End(uint code, uint bytes, Exception? error)
    {
        (_code, _done, _error) = (code, bytes, error);
        if (Holds)
            _device!.Order.End(this);
        if (_device!.CallbacksWait)
            _device.Store.Callbacks.Add(this);
        else
            End();
    }

    /// <summary>Tells the engine how it ended.</summary>
    public void End()
    {
        (DeviceIOCompletionCallback callback, object? context, uint code, uint bytes, Exception? error) = (
            _callback!,
            _context,
            _code,
            _done,
            _error
        );
        (_device, _callback, _context, _error) = (null, null, null, null);
        s_free.Add(this);
        callback(code, bytes, context, error);
    }
}
