using System.Net;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>
/// One connection with any number of requests in flight. Every request gets a reply: if the connection fails or the
/// deadline passes, that is <see cref="MapStatus.Interrupted"/>. Any thread.
/// </summary>
internal abstract class MapConnection(Stream stream, IPEndPoint silo) : IDisposable
{
    /// <summary>A silo sends a heartbeat each second.</summary>
    protected const int SilenceMsMax = 4000;

    private readonly Dictionary<uint, Pending> _pending = [];
    private volatile string? _failure;
    private uint _lastId;

    public bool IsOpen => _failure is null;

    /// <inheritdoc cref="FrameWriter.Capacity"/>
    public virtual Task Capacity => Task.CompletedTask;

    protected Stream Stream => stream;

    /// <summary>The deadline is in <see cref="Environment.TickCount64"/>. The reply owns its payload.</summary>
    public Task<MapReply> SendAsync(in MapRequest request, long deadlineMs)
    {
        var pending = new Pending(deadlineMs);
        uint id;
        bool isAlone;
        lock (_pending)
        {
            if (_failure is { } failure)
                return Task.FromResult(MapReply.Failure(0, MapStatus.Unavailable, failure));
            do id = ++_lastId;
            while (id == 0 || !_pending.TryAdd(id, pending));
            isAlone = _pending.Count == 1;
        }
        Send(request with { Id = id }, isAlone, pending);
        return pending.Task;
    }

    public void Dispose() => Fail("the map was disposed");

    /// <summary><paramref name="isAlone"/>: no other request is in flight.</summary>
    protected abstract void Send(in MapRequest request, bool isAlone, Pending pending);

    protected void Complete(ReadOnlyMemory<byte> frames)
    {
        while (!frames.IsEmpty)
        {
            MapReply reply = MapReply.Take(ref frames);
            Pending? pending;
            lock (_pending)
                _pending.Remove(reply.Id, out pending);
            pending?.SetResult(reply with { Payload = reply.Payload.ToArray() });
        }
    }

    protected virtual void Fail(string why)
    {
        lock (_pending)
            _failure ??= $"the connection to {silo} failed: {why}";
        stream.Dispose();
        Interrupt(long.MaxValue, _failure);
    }

    protected void InterruptOverdue() => Interrupt(Environment.TickCount64, $"silo {silo} did not answer in time");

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

    protected sealed class Pending(long deadlineMs)
        : TaskCompletionSource<MapReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long DeadlineMs => deadlineMs;
    }
}
