using Rum.Collections;

namespace Rum;

// Lookups that do not block. Each round tries the keys, and then fetches all pages that were absent together.
public sealed partial class RumDictionary<TKey, TValue>
{
    // The bucket, the entry's cell, and a last try. Larger entries are read by a thread of the pool.
    private const int Rounds = 3;

    // So many pages fit the smallest cache.
    private const int KeysAtOnce = 64;

    /// <summary>The value of a key. Completes synchronously when its pages are resident.</summary>
    public ValueTask<(bool Found, TValue? Value)> TryGetValueAsync(
        TKey key,
        CancellationToken cancellationToken = default
    )
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<(bool, TValue?)>(cancellationToken);
        _segment.CheckOpen();
        var fetch = new Fetch(waits: false);
        return _table.TryGet(NotNull(key), out TValue value, ref fetch) is { } found
            ? new((found, value))
            : WaitAsync(key, cancellationToken);
    }

    /// <summary>The values of several keys, in their order. Absent pages are fetched together.</summary>
    public async ValueTask<(bool Found, TValue? Value)[]> GetManyAsync(
        IReadOnlyList<TKey> keys,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        _segment.CheckOpen();
        var results = new (bool Found, TValue? Value)[keys.Count];
        HashSet<int> absent = [];
        for (int first = 0; first < results.Length; first += KeysAtOnce)
        {
            List<int> open = [.. Enumerable.Range(first, Math.Min(KeysAtOnce, results.Length - first))];
            for (int round = 1; open.Count > 0; round++)
            {
                cancellationToken.ThrowIfCancellationRequested();
                absent.Clear();
                open.RemoveAll(i => TryAnswer(i, waits: false));
                if (absent.Count > 0 && round < Rounds)
                    await _table.FetchAsync(absent, cancellationToken).ConfigureAwait(false);
                else if (open.Count > 0)
                    await Task.Run(() => open.RemoveAll(i => TryAnswer(i, waits: true)), cancellationToken)
                        .WaitAsync(cancellationToken)
                        .ConfigureAwait(false);
            }
        }
        return results;

        bool TryAnswer(int i, bool waits)
        {
            var fetch = new Fetch(waits);
            bool? found = _table.TryGet(NotNull(keys[i]), out TValue value, ref fetch);
            results[i] = (found == true, value);
            if (fetch.Absent != 0)
                absent.Add(fetch.Absent);
            return found is not null;
        }
    }

    private async ValueTask<(bool, TValue?)> WaitAsync(TKey key, CancellationToken cancellationToken) =>
        (await GetManyAsync([key], cancellationToken).ConfigureAwait(false))[0];
}
