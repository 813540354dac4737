namespace Rum.FastPath.Server;

/// <summary>Drops whose memory isn't free yet, and who waits for each.</summary>
internal sealed class PendingDrops(PagePool pool)
{
    // What was dropped is often filled again soon: by a silo that was taken for dead and learns, by a program that
    // allocates anew. The first touch of memory that went back costs this thread 0.1 ms for 512 pages, and 3 ms where
    // the machine is a virtual one that has to get it itself.
    private const long KeepMemoryNs = 10_000_000_000;

    private readonly Queue<(long Garbage, Action Done)> _drops = new();

    /// <summary>Until when free memory isn't given back to the system.</summary>
    public long KeepsMemoryUntilNs { get; private set; }

    public int Count => _drops.Count;

    /// <summary>The pool has just dropped something.</summary>
    public void Add(Action done, long nowNs)
    {
        _drops.Enqueue((pool.GarbageProduced, done));
        KeepsMemoryUntilNs = nowNs + KeepMemoryNs;
    }

    public void Complete()
    {
        while (_drops.TryPeek(out (long Garbage, Action Done) first) && first.Garbage <= pool.GarbageCollected)
        {
            _drops.Dequeue();
            first.Done();
        }
    }

    /// <summary>The pool goes, and all its memory with it.</summary>
    public void CompleteAll()
    {
        while (_drops.TryDequeue(out (long Garbage, Action Done) drop))
            drop.Done();
    }
}
