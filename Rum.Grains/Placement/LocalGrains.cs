using System.Collections.Concurrent;

namespace Rum.Grains.Placement;

/// <summary>This silo's activations that follow the ring. Any thread.</summary>
internal sealed class LocalGrains
{
    private readonly ConcurrentDictionary<IGrainContext, IRingGrain> _grains = new();
    private int _sessions;

    public int Sessions => Volatile.Read(ref _sessions);

    public int Segments => Math.Max(0, _grains.Count - Sessions);

    public void Add(IGrainContext context, IRingGrain grain)
    {
        if (_grains.TryAdd(context, grain) && grain is ISessionGrain)
            Interlocked.Increment(ref _sessions);
    }

    public void Remove(IGrainContext context)
    {
        if (_grains.TryRemove(context, out IRingGrain? grain) && grain is ISessionGrain)
            Interlocked.Decrement(ref _sessions);
    }

    public IEnumerable<KeyValuePair<IGrainContext, IRingGrain>> All => _grains;

    /// <summary>Activations of a kind: those whose key says so.</summary>
    public HashSet<string> Keys() => [.. _grains.Keys.Select(context => context.GrainId.Key.ToString()!)];
}
