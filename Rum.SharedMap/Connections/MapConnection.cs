using System.Net;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>
/// One connection with any number of requests in flight. Every request gets a reply: if the connection fails or the
/// deadline passes, that is <see cref="MapStatus.Interrupted"/>. Any thread.
/// </summary>
internal sealed class MapConnection : IDisposable
{
    private const int TickMs = 250;

    // A silo sends a heartbeat each second. Counted in ticks, so that a pause of this process is not held against it.
    private const int SilentTicksMax = 16;

    private readonly Stream _stream;
    private readonly IPEndPoint _silo;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;
    private readonly Timer _timer;
    private readonly Dictionary<uint, Pending> _pending = [];
    private volatile string? _failure;
    private uint _lastId;
    private long _reads;
    private int _silentTicks;

    public MapConnection(Stream stream, IPEndPoint silo)
    {
        (_stream, _silo, _reader, _writer) = (stream, silo, new FrameReader(stream), new FrameWriter(stream));
        _timer = new Timer(_ => Tick());
        _timer.Change(TickMs, TickMs);
        _ = ReceiveAsync();
    }

    public bool IsOpen => _failure is null;

    /// <inheritdoc cref="FrameWriter.Capacity"/>
    public Task Capacity => _writer.Capacity;

    /// <summary>The deadline is in <see cref="Environment.TickCount64"/>. The reply owns its payload.</summary>
    public Task<MapReply> SendAsync(in MapRequest request, long deadlineMs)
    {
        var pending = new Pending(deadlineMs);
        uint id;
        bool gather;
        lock (_pending)
        {
            if (_failure is { } failure)
                return Task.FromResult(MapReply.Failure(0, MapStatus.Unavailable, failure));
            do id = ++_lastId;
            while (id == 0 || !_pending.TryAdd(id, pending));
            gather = _pending.Count > 1;
        }
        _writer.Write(request with { Id = id }, gather);
        return pending.Task;
    }

    public void Dispose() => Fail("the map was disposed");

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> frames = await _reader.ReadAsync().ConfigureAwait(false);
                while (!frames.IsEmpty)
                {
                    MapReply reply = MapReply.Take(ref frames);
                    Pending? pending;
                    lock (_pending)
                        _pending.Remove(reply.Id, out pending);
                    pending?.SetResult(reply with { Payload = reply.Payload.ToArray() });
                }
            }
        }
        // However reading ends, the requests in flight must be answered.
        catch (Exception e)
        {
            Fail(e.Message);
        }
    }

    private void Tick()
    {
        long reads = _reader.Reads;
        (_silentTicks, _reads) = (reads == _reads ? _silentTicks + 1 : 0, reads);
        if (_silentTicks > SilentTicksMax)
            Fail($"it sent nothing for {SilentTicksMax * TickMs / 1000} s");
        else
            Interrupt(Environment.TickCount64, $"silo {_silo} did not answer in time");
    }

    private void Fail(string why)
    {
        lock (_pending)
            _failure ??= $"the connection to {_silo} failed: {why}";
        _timer.Dispose();
        _stream.Dispose();
        Interrupt(long.MaxValue, _failure);
    }

    private void Interrupt(long dueMs, string why)
    {
        lock (_pending)
        {
            foreach ((uint id, Pending pending) in _pending)
            {
                if (pending.DeadlineMs <= dueMs && _pending.Remove(id))
                    pending.SetResult(MapReply.Failure(id, MapStatus.Interrupted, why));
            }
        }
    }

    private sealed class Pending(long deadlineMs)
        : TaskCompletionSource<MapReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long DeadlineMs => deadlineMs;
    }
}
