using System.Collections.Concurrent;

namespace Rum.Grains.Tests.Maps;

/// <summary>Callers that use a few keys at random, each through its own client, and their history.</summary>
internal sealed class Recorder
{
    private const int Keys = 4;

    private readonly ConcurrentQueue<Operation>[] _histories =
    [
        .. Enumerable.Range(0, Keys).Select(_ => new ConcurrentQueue<Operation>()),
    ];
    private readonly string _prefix = $"{Guid.NewGuid()}";
    private readonly Defect _defect;
    private readonly int[] _calls;
    private readonly Task _running;
    private long _clock;
    private volatile bool _stopping;

    public Recorder(RumSharedMap[] clients, Defect defect = Defect.None)
    {
        (_defect, _calls) = (defect, new int[clients.Length]);
        _running = Task.WhenAll(clients.Select((map, caller) => Task.Run(() => CallAsync(map, caller))));
    }

    /// <summary>Faults of a map, planted between the callers and their clients.</summary>
    public enum Defect
    {
        None,
        StaleReads,
        SwapIsNotAtomic,
        LosesWrites,
    }

    public string Summary =>
        $"{_histories.Sum(static history => history.Count)} operations, "
        + $"{_histories.Sum(static history => history.Count(static one => one.End == Operation.Never))} unknown";

    /// <summary>Waits until every caller has made so many more calls.</summary>
    public async Task ContinuesAsync(int calls)
    {
        int[] goals = [.. _calls.Select(made => made + calls)];
        await Eventually.Async(
            () => _running.IsCompleted || goals.Zip(_calls).All(static pair => pair.Second >= pair.First),
            $"every caller makes {calls} more calls",
            () => string.Join(", ", _calls)
        );
        if (_running.IsCompleted)
            await _running;
    }

    /// <summary>Stops the callers, and returns the first violation, if any.</summary>
    public async Task<string?> CheckAsync()
    {
        _stopping = true;
        await _running;
        return _histories.Select(Linearizability.FindViolation).FirstOrDefault(static found => found is not null);
    }

    // A quarter of the values take pages of their own. Every word is checked, so that a torn value shows.
    private static byte[] Encode(long value) =>
        [.. Enumerable.Repeat(BitConverter.GetBytes(value), value % 4 == 0 ? 1200 : 1).SelectMany(static word => word)];

    private static (long Value, long Version) Decode(RumMapEntry? entry)
    {
        if (entry is not (byte[] bytes, long version))
            return default;
        Assert.True(bytes.AsSpan().SequenceEqual(Encode(BitConverter.ToInt64(bytes))), "a value is torn");
        return (BitConverter.ToInt64(bytes), version);
    }

    private long Now() => Interlocked.Increment(ref _clock);

    private async Task CallAsync(RumSharedMap map, int caller)
    {
        var random = new Random(caller);
        var seen = new (long Value, long Version)[Keys];
        try
        {
            for (; !_stopping; _calls[caller]++)
            {
                int key = random.Next(Keys);
                _histories[key].Enqueue(await CallOnceAsync(map, key, seen, random.Next(10)));
            }
        }
        finally
        {
            _stopping = true;
        }
    }

    private async Task<Operation> CallOnceAsync(
        RumSharedMap map,
        int index,
        (long Value, long Version)[] seen,
        int kind
    )
    {
        string key = $"{_prefix}/{index}";
        (long expected, long version) = seen[index];
        long start = Now(),
            value = start;
        try
        {
            switch (kind)
            {
                case < 4:
                    if (_defect != Defect.StaleReads || kind != 0)
                        seen[index] = Decode(await map.GetAsync(key));
                    return Operation.Get(start, Now(), seen[index].Value);
                case < 6:
                    if (_defect != Defect.LosesWrites || value % 8 != 0)
                        seen[index] = (value, await map.SetAsync(key, Encode(value)));
                    return Operation.Set(start, Now(), value);
                case < 8:
                    bool swapped = await SwapAsync(map, key, version, Encode(value)) is not null;
                    return Operation.Swap(start, Now(), expected, value, swapped);
                case 8 when version != 0:
                    bool removed = await map.CompareAndRemoveAsync(key, version);
                    return Operation.Swap(start, Now(), expected, 0, removed);
                default:
                    bool existed = await map.RemoveAsync(key);
                    return Operation.Remove(start, Now(), existed);
            }
        }
        catch (RumSharedMapException e) when (e.Error == RumSharedMapError.OutcomeUnknown && kind >= 4)
        {
            return kind switch
            {
                < 6 => Operation.Set(start, Operation.Never, value),
                < 8 => Operation.Swap(start, Operation.Never, expected, value, swapped: true),
                8 when version != 0 => Operation.Swap(start, Operation.Never, expected, 0, swapped: true),
                _ => Operation.Remove(start, Operation.Never, existed: true),
            };
        }
    }

    private async Task<long?> SwapAsync(RumSharedMap map, string key, long version, byte[] value) =>
        _defect != Defect.SwapIsNotAtomic ? await map.CompareAndSwapAsync(key, version, value)
        : Decode(await map.GetAsync(key)).Version == version ? await map.SetAsync(key, value)
        : null;
}
