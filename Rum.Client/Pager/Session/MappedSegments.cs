using Rum.Core;
using Rum.Core.Council;

namespace Rum.Pager.Session;

/// <summary>
/// The segments mapped besides the anonymous one: named and pinned ones, each a region of its own. Any thread. Who
/// opens or closes a key claims it until the council has answered, so that nobody opens what another is closing. Who
/// changes a segment takes it, after any claim. A key may have several versions mapped.
/// </summary>
internal sealed class MappedSegments
{
    // A process has 128 TiB of addresses. The rest is left to its heap, to closed segments and to other mappings.
    private const long AddressBudget = 96L << 40;
    private const long GrowthBytes = 16L << 30,
        ReservedMin = 2 << 20;

    private readonly object _lock = new();
    private readonly SortedList<nint, MappedSegment> _byAddress = [];
    private readonly HashSet<UInt128> _claimed = [];
    private readonly Dictionary<SegmentId, MappedSegment> _byId = [];
    private readonly Dictionary<UInt128, MappedSegment> _byKey = [];
    private long _reservedBytes;

    // Unmapped, but not yet closed by the program. Replaced as a whole, so that it is read without the lock.
    private volatile MappedSegment[] _revoked = [];

    /// <summary>The segments that were taken from this session, and that the program has not closed.</summary>
    public MappedSegment[] Revoked => _revoked;

    /// <summary>The addresses for a segment, so that it can grow in place. Fewer once they run short.</summary>
    public long ReservationFor(long bytes)
    {
        long least = Volatile.Read(ref _reservedBytes) < AddressBudget ? bytes + GrowthBytes : ReservedMin;
        return Math.Min(Math.Max(2 * bytes, least), Layout.MaxSegmentSize);
    }

    /// <summary>Why the kernel has refused a reservation.</summary>
    public string ExplainLimit(long bytes)
    {
        lock (_lock)
            return $"this process has {_byAddress.Count} segments that reserve {ByteText.Format(_reservedBytes)}, "
                + (
                    bytes > GrowthBytes && _reservedBytes + bytes > AddressBudget
                        ? "and too little of its 128 TiB of address space is left. Close some of them."
                        : "and has reached its limit of mappings (vm.max_map_count) or address space (ulimit -v)."
                );
    }

    /// <summary>The segment that is mapped at exactly this address; null for none.</summary>
    public MappedSegment? At(nint address)
    {
        lock (_lock)
            return _byAddress.GetValueOrDefault(address);
    }

    /// <summary>The segment that was mapped last under a key; null for none.</summary>
    public MappedSegment? WithKey(UInt128 key)
    {
        lock (_lock)
            return Find(key);
    }

    public MappedSegment? WithId(SegmentId id)
    {
        lock (_lock)
            return _byId.GetValueOrDefault(id);
    }

    /// <summary>Waits until no other thread opens or closes a key. The anonymous key is always free.</summary>
    public KeyClaim Claim(UInt128 key)
    {
        lock (_lock)
        {
            while (key != UInt128.Zero && !_claimed.Add(key))
                Monitor.Wait(_lock);
            return new KeyClaim(this, key);
        }
    }

    /// <summary>Null if another thread has claimed the key.</summary>
    public KeyClaim? TryClaim(UInt128 key)
    {
        lock (_lock)
            return _claimed.Contains(key) ? null : Claim(key);
    }

    /// <summary>Waits until nobody else changes the segment, and then has it. False: it was closed meanwhile.</summary>
    public bool Take(MappedSegment segment)
    {
        lock (_lock)
        {
            while (segment.Taken)
                Monitor.Wait(_lock);
            return segment.Taken = _byAddress.GetValueOrDefault(segment.Address) == segment;
        }
    }

    /// <summary>Ends what <see cref="Take"/> began.</summary>
    public void GiveBack(MappedSegment segment)
    {
        lock (_lock)
        {
            segment.Taken = false;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>The segment whose bytes hold a range; null for none.</summary>
    public MappedSegment? Holding(nint address, long length)
    {
        lock (_lock)
        {
            int low = 0;
            for (int high = _byAddress.Count; low < high; )
            {
                int middle = (low + high) / 2;
                (low, high) = _byAddress.GetKeyAtIndex(middle) <= address ? (middle + 1, high) : (low, middle);
            }
            MappedSegment? segment = low > 0 ? _byAddress.GetValueAtIndex(low - 1) : null;
            return length <= segment?.AccessibleBytes - (address - segment?.Address) ? segment : null;
        }
    }

    /// <summary>Enters a segment.</summary>
    public void Add(MappedSegment segment)
    {
        lock (_lock)
        {
            // The address of a revoked segment is used again once many others have been closed.
            Forget(segment.Address);
            _byAddress.Add(segment.Address, segment);
            _byId[segment.Segment] = segment;
            _reservedBytes += segment.ReservedBytes;
            if (segment.Key != UInt128.Zero)
                _byKey[segment.Key] = segment;
        }
    }

    /// <summary>Takes a segment out; whoever has it still has it.</summary>
    public void Remove(MappedSegment segment)
    {
        lock (_lock)
        {
            Forget(segment.Address);
            if (!_byAddress.Remove(segment.Address))
                return;
            _byId.Remove(segment.Segment);
            _reservedBytes -= segment.ReservedBytes;
            if (Find(segment.Key) == segment)
                _byKey.Remove(segment.Key);
        }
    }

    /// <summary>Takes a segment out, so that its name can be opened again. Null if it is not mapped.</summary>
    public MappedSegment? Revoke(SegmentId id)
    {
        lock (_lock)
        {
            if (!_byId.TryGetValue(id, out MappedSegment? segment))
                return null;
            Remove(segment);
            _revoked = [.. _revoked, segment];
            return segment;
        }
    }

    public void ThrowIfRevoked(nint address)
    {
        foreach (MappedSegment segment in _revoked)
        {
            if (address >= segment.Address && address - segment.Address < segment.ReservedBytes)
                throw Failures.Revoked(segment);
        }
    }

    /// <summary>All of them, as of now.</summary>
    public MappedSegment[] All()
    {
        lock (_lock)
            return [.. _byAddress.Values];
    }

    private void Forget(nint address)
    {
        if (_revoked.Length > 0)
            _revoked = [.. _revoked.Where(it => it.Address != address)];
    }

    private MappedSegment? Find(UInt128 key) => _byKey.GetValueOrDefault(key);

    internal readonly struct KeyClaim(MappedSegments segments, UInt128 key) : IDisposable
    {
        public void Dispose()
        {
            lock (segments._lock)
            {
                if (segments._claimed.Remove(key))
                    Monitor.PulseAll(segments._lock);
            }
        }
    }
}

/// <summary>A segment mapped as a region of its own.</summary>
internal sealed class MappedSegment
{
    private long _longestBytes;

    /// <summary>Its first byte here.</summary>
    public required nint Address { get; init; }

    /// <summary>Its number.</summary>
    public required SegmentId Segment { get; init; }

    /// <summary>Its key; zero for an anonymous one.</summary>
    public required UInt128 Key { get; init; }

    /// <summary>What this program knows it by.</summary>
    public required SegmentTag? Tag { get; init; }

    public string Title => Tag?.Title ?? $"{Segment}";

    /// <summary>Its write token; 0 for a reader.</summary>
    public required ulong Token { get; init; }

    /// <summary>Whether this session may write it.</summary>
    public bool Writable => Token != 0;

    /// <summary>Whether it is a published version, whose cached pages are never stale.</summary>
    public required bool IsPublished { get; init; }

    /// <summary>Whether it is another owner's, and is read by a grant.</summary>
    public bool IsGranted { get; init; }

    /// <summary>The command that would publish it; null unless it is a draft.</summary>
    public PublishDraft? Publication { get; set; }

    /// <summary>Address space reserved for it.</summary>
    public required long ReservedBytes { get; init; }

    /// <summary>Its size.</summary>
    public long Bytes { get; set; }

    /// <summary>A reader's mapping never shrinks, because other threads may still go by an earlier size.</summary>
    public long AccessibleBytes => Math.Max(Bytes, _longestBytes);

    /// <summary>
    /// For a reader: the token of a writer that had closed the segment before any cached page was fetched. The cache
    /// is current until the council grants another.
    /// </summary>
    public ulong? IdleToken { get; set; }

    /// <summary>It shrank while the council was silent, which still has it larger.</summary>
    public bool ShrinkUnreported { get; set; }

    /// <summary>How often it was opened here; unmapped at the last close.</summary>
    public int Opens { get; set; } = 1;

    /// <summary>Somebody closes, frees, refreshes or resizes it.</summary>
    internal bool Taken { get; set; }

    /// <summary>A reader takes over the writer's size.</summary>
    public void Follow(long bytes) => (_longestBytes, Bytes) = (AccessibleBytes, bytes);
}
