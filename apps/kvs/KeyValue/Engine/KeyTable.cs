using System.Numerics;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The size and expiry of each key, by 60 bits of its hash, with their sums. A key takes about 10 bytes, and as many
/// again where keys expire. One thread at a time.
/// </summary>
internal sealed class KeyTable(long nowTicks)
{
    // An entry, never zero: | 50 bits of the hash | 5 bits of the size's exponent | 9 bits of its mantissa |
    // Ten other bits of the hash choose the shard, so that the table grows in small steps.
    private const int ShardBits = 10,
        SizeBits = 14,
        MantissaBits = 9;
    private const ulong SizeMask = (1 << SizeBits) - 1;
    private const long Never = 0;

    private readonly Shard[] _shards = new Shard[1 << ShardBits];
    private readonly long _startedTicks = nowTicks;
    private long _keys,
        _expiring,
        _bytes,
        _expired;
    private Int128 _expirySum;

    // Every key that was entered and expires before this has been removed and counted.
    private long _sweptTicks = nowTicks;

    /// <summary>Adds a key or replaces it.</summary>
    /// <param name="hash">The hash of the key.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="expiresTicks">0 if it never expires.</param>
    /// <param name="isFirst">
    /// Whether its record is entered for the first time. Then no sweep has counted it, even if it expired before one.
    /// </param>
    public void Set(ulong hash, long bytes, long expiresTicks, bool isFirst)
    {
        if (expiresTicks != Never && expiresTicks < (isFirst ? _startedTicks : _sweptTicks))
        {
            Remove(hash);
            return;
        }
        ref Shard shard = ref ShardOf(hash);
        if (shard.Count * 8L >= (shard.Entries?.Length ?? 0) * 7L)
            Resize(ref shard);
        int at = Find(shard.Entries!, hash);
        if (shard.Entries![at] == 0)
            shard.Count++;
        else
            Account(in shard, at, -1);
        shard.Entries[at] = (hash & ~SizeMask) | Encode(bytes);
        if (expiresTicks != Never)
        {
            shard.Expiries ??= new long[shard.Entries.Length];
            shard.Earliest = shard.Earliest == Never ? expiresTicks : Math.Min(shard.Earliest, expiresTicks);
        }
        shard.Expiries?[at] = expiresTicks;
        Account(in shard, at, 1);
    }

    /// <summary>Removes a key, if it is there.</summary>
    public void Remove(ulong hash)
    {
        ref Shard shard = ref ShardOf(hash);
        if (shard.Entries is { } entries && Find(entries, hash) is int at && entries[at] != 0)
            RemoveAt(ref shard, at);
    }

    /// <summary>Removes all keys.</summary>
    public void Clear()
    {
        Array.Clear(_shards);
        (_keys, _expiring, _bytes, _expirySum) = (0, 0, 0, 0);
    }

    /// <summary>Removes the keys that have expired, and returns the figures of the others.</summary>
    public KeyFigures Sweep(long nowTicks)
    {
        _sweptTicks = Math.Max(_sweptTicks, nowTicks);
        foreach (ref Shard shard in _shards.AsSpan())
        {
            if (shard.Earliest != Never && shard.Earliest < _sweptTicks)
                Sweep(ref shard);
            if (shard.Entries?.Length > 16 + (4L * shard.Count))
                Resize(ref shard);
        }
        long meanTicks = _expiring == 0 ? 0 : (long)(_expirySum / _expiring) - _sweptTicks;
        return new(_keys, _expiring, meanTicks / TimeSpan.TicksPerMillisecond, _bytes, _expired);
    }

    // Exact below 1,024; above that, rounded down by at most 0.2%.
    private static ulong Encode(long bytes)
    {
        ulong size = (ulong)Math.Clamp(bytes, 1, (1L << 39) - 1);
        int shift = Math.Max(0, BitOperations.Log2(size) - MantissaBits);
        return ((ulong)shift << MantissaBits) + (size >> shift);
    }

    private static long Decode(ulong entry)
    {
        int shift = Math.Max(0, (int)((entry & SizeMask) >> MantissaBits) - 1);
        return (long)((entry & SizeMask) - ((ulong)shift << MantissaBits)) << shift;
    }

    private static int Home(ulong hash, int length) => (int)(((hash >> 32) * (ulong)length) >> 32);

    // By linear probing: the key's place, or the free one that it would take.
    private static int Find(ulong[] entries, ulong hash)
    {
        int at = Home(hash, entries.Length);
        while (entries[at] != 0 && (entries[at] ^ hash) > SizeMask)
            at = at + 1 == entries.Length ? 0 : at + 1;
        return at;
    }

    private static void Resize(ref Shard shard)
    {
        (ulong[] entries, long[]? expiries) = (shard.Entries ?? [], shard.Expiries);
        shard.Entries = new ulong[8 + (shard.Count * 10L / 7)];
        shard.Expiries = shard.Earliest == Never ? null : new long[shard.Entries.Length];
        for (int from = 0; from < entries.Length; from++)
        {
            if (entries[from] == 0)
                continue;
            int to = Find(shard.Entries, entries[from]);
            shard.Entries[to] = entries[from];
            shard.Expiries?[to] = expiries![from];
        }
    }

    private ref Shard ShardOf(ulong hash) => ref _shards[hash & ((1 << ShardBits) - 1)];

    private void Account(in Shard shard, int at, int sign)
    {
        _keys += sign;
        _bytes += sign * Decode(shard.Entries![at]);
        if (shard.Expiries?[at] is not (null or Never) and long expires)
            (_expiring, _expirySum) = (_expiring + sign, _expirySum + (sign * expires));
    }

    // Later entries move into the gap, unless that would put them before their homes.
    private void RemoveAt(ref Shard shard, int gap)
    {
        Account(in shard, gap, -1);
        shard.Count--;
        ulong[] entries = shard.Entries!;
        for (int at = (gap + 1) % entries.Length; entries[at] != 0; at = (at + 1) % entries.Length)
        {
            int home = Home(entries[at], entries.Length);
            if (gap < at ? gap < home && home <= at : gap < home || home <= at)
                continue;
            entries[gap] = entries[at];
            shard.Expiries?[gap] = shard.Expiries[at];
            gap = at;
        }
        entries[gap] = 0;
        shard.Expiries?[gap] = Never;
    }

    private void Sweep(ref Shard shard)
    {
        long[] expiries = shard.Expiries!;
        shard.Earliest = Never;
        for (int at = 0; at < expiries.Length; at++)
        {
            for (; expiries[at] != Never && expiries[at] < _sweptTicks; _expired++)
                RemoveAt(ref shard, at);
            if (expiries[at] != Never && (shard.Earliest == Never || expiries[at] < shard.Earliest))
                shard.Earliest = expiries[at];
        }
    }

    private struct Shard
    {
        public ulong[]? Entries;
        public long[]? Expiries;
        public int Count;

        // No key expires before this. Never: none expires at all.
        public long Earliest;
    }
}
