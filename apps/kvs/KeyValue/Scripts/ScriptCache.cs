using System.Collections.Concurrent;

namespace Rum.KeyValue.Scripts;

/// <summary>
/// The scripts that EVALSHA knows. As in Redis 7.4, those of SCRIPT LOAD stay and those of EVAL may be evicted. Any
/// thread may look one up; one thread at a time changes the cache.
/// </summary>
/// <param name="bytesMax">The limit for each of the two kinds.</param>
internal sealed class ScriptCache(long bytesMax)
{
    // About what a script takes in addition to its source.
    private const int OverheadBytes = 384;

    private readonly ConcurrentDictionary<string, Script> _loaded = new(StringComparer.Ordinal),
        _evaluated = new(StringComparer.Ordinal);
    private readonly Queue<Script> _oldestFirst = [];
    private long _loadedBytes,
        _evaluatedBytes;

    public Script? Find(ReadOnlySpan<char> sha) => FindLoaded(sha) ?? Find(_evaluated, sha);

    public Script? FindLoaded(ReadOnlySpan<char> sha) => Find(_loaded, sha);

    /// <summary>Keeps a script until the cache is cleared. False: the cache is full.</summary>
    public bool TryLoad(Script script)
    {
        if (_loadedBytes + SizeOf(script) > bytesMax)
            return false;
        if (_loaded.TryAdd(script.Sha, script))
            _loadedBytes += SizeOf(script);
        return true;
    }

    /// <summary>Keeps a script until newer ones need its space.</summary>
    public void Remember(Script script)
    {
        if (!_evaluated.TryAdd(script.Sha, script))
            return;
        _evaluatedBytes += SizeOf(script);
        while (_evaluatedBytes > bytesMax && _oldestFirst.TryDequeue(out Script? oldest))
        {
            _evaluated.TryRemove(oldest.Sha, out _);
            _evaluatedBytes -= SizeOf(oldest);
        }
        _oldestFirst.Enqueue(script);
    }

    public void Clear()
    {
        _loaded.Clear();
        _evaluated.Clear();
        _oldestFirst.Clear();
        _loadedBytes = _evaluatedBytes = 0;
    }

    private static Script? Find(ConcurrentDictionary<string, Script> scripts, ReadOnlySpan<char> sha) =>
        scripts.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(sha, out Script? script) ? script : null;

    private static long SizeOf(Script script) => script.Body.Length + OverheadBytes;
}
