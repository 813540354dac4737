using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps the records of a read cache in their places while the index is saved. Garnet 2.2.13 copies the index, then
/// follows the copy's entries through the cache: where that is being evicted it ends the process, or saves an index
/// without those keys.
/// </summary>
internal sealed class ReadCacheHold
{
    // The holder's own thread may evict: it does so before it copies a part of the index, or after.
    private readonly Lock _evicting = new();

    /// <summary>Before anything is read from the database.</summary>
    public ReadCacheHold(GarnetDatabase database)
    {
        object allocator = Internals.Field(database.Store, "readcacheBase");
        var evict = (Action<long, long>)Internals.Field(allocator, "EvictCallback");
        Internals.Set(
            allocator,
            "EvictCallback",
            (Action<long, long>)(
                (from, until) =>
                {
                    lock (_evicting)
                        evict(from, until);
                }
            )
        );
    }

    /// <summary>Begins a checkpoint, whose first step copies the index on the calling thread.</summary>
    public Task<T> BeginAsync<T>(Func<Task<T>> checkpoint)
    {
        lock (_evicting)
            return checkpoint();
    }
}
