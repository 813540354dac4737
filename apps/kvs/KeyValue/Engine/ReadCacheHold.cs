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
        var longKeys = new LongKeyEviction(database);
        Internals.WrapEviction(database, evict => (from, until) => Evict(longKeys, evict, from, until));
    }

    /// <summary>Begins a checkpoint, whose first step copies the index on the calling thread.</summary>
    public Task<T> BeginAsync<T>(Func<Task<T>> checkpoint)
    {
        lock (_evicting)
            return checkpoint();
    }

    private void Evict(LongKeyEviction longKeys, Action<long, long> others, long from, long until)
    {
        lock (_evicting)
        {
            longKeys.Evict(from, until);
            others(from, until);
        }
    }
}
