using Microsoft.Extensions.Logging;
using Rum.Core.Configuration;

namespace Rum.KeyValue.Devices;

/// <summary>
/// Knows whether the silos have room. Clients' writes are refused while there is still enough for a checkpoint, since
/// only that gives back what is deleted. Where a silo is full all the same, filled by others, what it refuses is sent
/// again until it takes it: the engine reuses no memory before it is written, so that much can wait.
/// </summary>
internal sealed class Room : IDisposable
{
    // As much as one round of compaction takes and gives back.
    private const long HysteresisBytes = 16L << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ILogger _logger;
    private readonly Queue<DeviceRequest> _waiting = [];
    private readonly Timer _timer;
    private volatile bool _refused,
        _low;

    public Room(ILogger logger)
    {
        _logger = logger;
        _timer = new Timer(
            static room => ((Room)room!).SendAgain(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Whether there is none, so that clients' writes are to be refused.</summary>
    public bool IsFull => _refused || _low;

    /// <summary>Whether writes wait because a silo has refused them.</summary>
    public bool IsRefusing => _refused;

    /// <summary>Called when that begins.</summary>
    public Action? Refused { get; set; }

    /// <summary>Tells how much is free at the silo that decides, and how much a checkpoint may need there.</summary>
    public void Look(long free, long needed)
    {
        bool low = free < (_low ? needed + HysteresisBytes : needed);
        if (low == _low)
            return;
        _low = low;
        if (low)
            DeviceLog.Low(_logger, ByteSize.Format(Math.Max(0, free)));
        else if (!_refused)
            DeviceLog.HasRoom(_logger);
    }

    /// <summary>Keeps a write that was refused.</summary>
    public void Wait(DeviceRequest request, OutOfRemoteMemoryException full)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(request);
            if (_waiting.Count == 1)
                _timer.Change(Pause, Timeout.InfiniteTimeSpan);
            if (_refused)
                return;
            _refused = true;
        }
        DeviceLog.Full(_logger, full.Message);
        Refused?.Invoke();
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    // Refused anew, they are back in the queue before this returns or soon after; it takes a whole round without to say
    // that there is room.
    private void SendAgain()
    {
        DeviceRequest[] all;
        lock (_waiting)
        {
            all = [.. _waiting];
            _waiting.Clear();
            if (all.Length == 0)
                _refused = false;
            else
                _timer.Change(Pause, Timeout.InfiniteTimeSpan);
        }
        if (all.Length == 0 && !_low)
            DeviceLog.HasRoom(_logger);
        foreach (DeviceRequest request in all)
            request.Send();
    }
}
