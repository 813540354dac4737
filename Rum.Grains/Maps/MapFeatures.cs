using Rum.Core.Council;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>
/// Finds out whether the cluster's feature level allows protocol 2 and format 2. The level never falls, so it asks the
/// council only until then. Any thread.
/// </summary>
internal sealed class MapFeatures(GrainCouncil council)
{
    private const long RefreshMs = 2000;

    private readonly Lock _lock = new();
    private volatile int _level = -1;
    private Task _asking = Task.CompletedTask;
    private long _askAtMs;

    public bool IsKnown => _level >= 0;

    public bool IsUpgraded
    {
        get
        {
            if (_level < FeatureLevel.V03)
                _ = RefreshAsync();
            return _level >= FeatureLevel.V03;
        }
    }

    /// <summary>What handshakes and heartbeats announce.</summary>
    public long Protocol => IsUpgraded ? MapReply.Protocol2 : 0;

    /// <summary>Waits for the council only if that has never answered.</summary>
    public Task LearnAsync() => IsKnown ? Task.CompletedTask : RefreshAsync();

    private Task RefreshAsync()
    {
        lock (_lock)
        {
            if (_asking.IsCompleted && Environment.TickCount64 >= _askAtMs)
                (_askAtMs, _asking) = (Environment.TickCount64 + RefreshMs, Task.Run(AskAsync));
            return _asking;
        }
    }

    private async Task AskAsync()
    {
        if (await council.AskAsync(new Describe()).ConfigureAwait(false) is StatusAnswer { Status: { } status })
            _level = Math.Max(_level, status.Details?.Level ?? FeatureLevel.Released);
    }
}
