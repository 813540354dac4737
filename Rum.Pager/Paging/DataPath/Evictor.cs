using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Takes pages away from the program: those that <see cref="EvictionOrder"/> names, and some around them. What is
/// changed goes to its silo; clean pages go before it when writes pile up.
/// </summary>
internal sealed unsafe class Evictor
{
    /// <summary>Holds end without a word: who waits for that looks again so soon.</summary>
    internal const long HeldRetryNs = 200_000;

    private const int LookAtMost = 64;

    private readonly IPageMapper _mapper;
    private readonly IPageChannel _channel;
    private readonly PagerEngineOptions _options;
    private readonly CacheMemory _cache;
    private readonly ResidentTable _residents;
    private readonly WriteBackTable _writes;
    private readonly WriteBackSender _sender;
    private readonly PageInstaller _installer;
    private readonly PageHash _hash;
    private readonly PagerCounts _counts;
    private readonly PagerAlarm _alarm;
    private readonly EvictionRuns _runs;

    internal Evictor(
        IPageMapper mapper,
        IPageChannel channel,
        PagerEngineOptions options,
        CacheMemory cache,
        ResidentTable residents,
        WriteBackTable writes,
        WriteBackSender sender,
        PageInstaller installer,
        PageHash hash,
        PagerCounts counts,
        PagerAlarm alarm
    )
    {
        (_mapper, _channel, _options, _cache, _residents) = (mapper, channel, options, cache, residents);
        (_writes, _sender, _installer, _hash, _counts, _alarm) = (writes, sender, installer, hash, counts, alarm);
        FreeTarget = FreeTargetFor(options);
        _runs = new EvictionRuns(options.CachePages);
    }

    /// <summary>So many pages are to hold nothing.</summary>
    internal int FreeTarget { get; set; }

    /// <summary>Evicted pages whose silo hasn't acknowledged them yet.</summary>
    internal int UnderWay { get; private set; }

    /// <summary>
    /// What is free holds nothing: a program that goes round in a little more than its cache has twice the faults for a
    /// few pages less. Over a network, the free pages must last for the round trip of a write-back.
    /// </summary>
    internal static int FreeTargetFor(PagerEngineOptions options) =>
        options.EvictionBatch > 1
            ? Math.Clamp(options.CachePages / 16, 4, 256)
            : Math.Clamp(options.CachePages / 256, 4, 64);

    /// <inheritdoc cref="WriteBackTable.LostHoldRoom"/>
    internal bool LostHoldRoom => _writes.LostHoldRoom;

    /// <summary>Whether <see cref="Replenish"/> is due.</summary>
    internal bool RoomWanted { get; private set; }

    /// <summary>Free pages were taken, or pages can go that couldn't.</summary>
    internal void WantRoom() => RoomWanted = true;

    /// <inheritdoc cref="EvictionRuns.Missed"/>
    internal void Missed(nint page) => _runs.Missed(page);

    /// <summary>An evicted page is at its silo, or back, or nobody's any more.</summary>
    internal void Ended() => UnderWay--;

    /// <summary>
    /// Brings the free slots back to their target: a batch at a time where each send costs a system call.
    /// </summary>
    internal void Replenish()
    {
        RoomWanted = false;
        int batch = _options.EvictionBatch;
        while (true)
        {
            int room = _cache.Room - _cache.Kept + Math.Min(UnderWay, FreeTarget / 2);
            int need = FreeTarget - room;
            if (need < batch)
                return;
            if (EvictSome(Math.Min(Math.Max(need, batch), SlotPool.Run)) == 0)
                return;
        }
    }

    /// <summary>
    /// Takes some of the coldest pages away from the program, <paramref name="want"/> if it can, and those around them.
    /// Returns how many went; 0: none can now. It looks at few, however many there are, and at none again that waits
    /// for its silo: so a page costs the same in every cache.
    /// </summary>
    internal int EvictSome(int want)
    {
        EvictionOrder order = _residents.Order;
        int held = 0,
            aside = 0;
        for (int looked = 0; looked < LookAtMost; looked++)
        {
            int entry = _writes.Unused > 0 ? order.Choose(_writes.At, _writes.PerSiloMax) : order.First;
            if (entry == 0)
                break;
            ref ResidentTable.Entry e = ref _residents[entry];
            Region region = _residents.RegionOf(entry)!;
            long page = e.Page;
            if (region.Shared.IsHeld(page))
            {
                // Not counted: however many are held, the pins' budget leaves some that are not, and behind those these
                // come last.
                order.PutLast(entry);
                looked--;
                if (++held > _residents.Count)
                    break;
                continue;
            }

            if (region[page].Writing)
            {
                order.PutLast(entry);
                continue;
            }

            if (_sender.LeftFor(region, page) <= 0 && !IsClean(region, page, e.Hash))
            {
                order.PutAside(entry, _channel.SiloOf(region.Segment, page));
                aside++;
                continue;
            }

            int gone = EvictFrom(entry, want);
            if (gone > 0)
                return gone;
        }

        // Holds end without a word to this thread.
        if (held > 0)
            _alarm.Arm(_mapper.NowNs + HeldRetryNs);
        // Behind those put aside may be others that can go: whoever waits for room looks on at the next step.
        else if (aside > 0 && order.First != 0)
            _alarm.Arm(_mapper.NowNs);
        return 0;
    }

    /// <summary>Takes a page away, and some around it.</summary>
    private int EvictFrom(int entry, int want)
    {
        (Region region, long page) = (_residents.RegionOf(entry)!, _residents[entry].Page);
        // Of those around it nobody knows whether they are clean.
        int most =
            region.Copies && !region.ReadOnly
                ? 1
                : Math.Clamp(_sender.LeftFor(region, page), 1, Math.Max(want, _runs.Length));
        int count = _residents.RunAround(entry, most, out long first);
        int gone = EvictRun(region, first, count);
        _runs.Evicted(region.AddressOf(first), gone);
        PrefetchIntoCache(_residents.Order.First);
        return gone;
    }

    /// <summary>
    /// Looks through all pages for one that can go without being written: <see cref="EvictSome"/> gives up early, but
    /// nobody may be told that there is no room while there is some. Who waits for it has it at the next step.
    /// </summary>
    internal bool EvictAnyClean(long nowNs)
    {
        // Not in the order of eviction, where a cold page has many turns before a hot one has its first.
        for (int entry = 1; entry <= _residents.EntriesUsed; entry++)
        {
            (long page, ulong hash) = (_residents[entry].Page, _residents[entry].Hash);
            if (_residents.RegionOf(entry) is not { } region)
                continue;
            if (region.IsEvictable(page) && IsClean(region, page, hash) && EvictRun(region, page, 1) > 0)
            {
                _alarm.Arm(nowNs);
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Takes a run of evictable pages away by one move, into hole slots that the caller has. True: the silo has all of
    /// it, and the slots are still the caller's, backed. Else they are given back as their pages go the ordinary ways.
    /// </summary>
    internal bool TryEvictClean(Region region, long first, int count, int slot)
    {
        int done = 0,
            clean = 0;
        if (region.Shared.Leave(first, count) == count)
            _mapper.MoveOut(slot, region.AddressOf(first), count, out done);
        while (clean < done && IsUnchanged(region[first + clean], _hash.Of(_cache.AddressOf(slot + clean))))
            clean++;
        for (int i = 0; i < count; i++)
        {
            if (clean == count)
                region.Set(first + i, Evicted(region[first + i]).DropClean());
            else if (i < done)
                MovedOut(region, first + i, slot + i, _cache.AddressOf(slot + i));
            else
                _cache.GiveHole(slot + i);
        }

        region.Shared.Left(first);
        return clean == count;
    }

    /// <summary>Whether the silo has a mapped page as it is, by a look at it.</summary>
    internal bool IsClean(Region region, long page, ulong hash) =>
        region.ReadOnly || !region[page].Dirty && _hash.Of(_mapper.View(region.AddressOf(page))) == hash;

    /// <summary>
    /// Takes a run of mapped pages away. Returns how many of its front went; the page it stopped at goes to the end of
    /// the list.
    /// </summary>
    internal int EvictRun(Region region, long page, int count)
    {
        int free = region.Shared.Leave(page, count);
        int gone = free > 0 ? TakeRun(region, page, free) : 0;
        region.Shared.Left(page);
        if (free == 0)
            _residents.Order.PutLast(region[page].Index);
        return gone;
    }

    private int TakeRun(Region region, long page, int count)
    {
        if (region.ReadOnly)
            return DropRun(region, page, count);
        if (region.Copies)
            return CopyOut(region, page);
        count = Math.Min(count, Math.Max(_sender.LeftFor(region, page), 1));
        int slot = _cache.TakeHoles(count, out int got);
        Invariant.Check(slot >= 0);
        MapOutcome outcome = _mapper.MoveOut(slot, region.AddressOf(page), got, out int done);
        if (outcome == MapOutcome.Missing)
        {
            // The program gave the page to the kernel itself (madvise): it asked for zeros, here and at the silo.
            _mapper.BackSlots(slot + done++, 1);
            outcome = MapOutcome.Done;
        }

        for (int i = done; i < got; i++)
            _cache.GiveHole(slot + i);
        byte* images = _mapper.ViewSlots(slot, done);
        for (int i = 0; i < done; i++)
            MovedOut(region, page + i, slot + i, images + (i << Layout.PageShift));
        if (outcome == MapOutcome.Done)
            return done;
        PageWord left = region[page + done];
        _residents.Order.PutLast(left.Index);
        return done;
    }

    /// <summary>
    /// The page is in the slot now and nobody can store into it: decide by its hash whether the silo has it.
    /// </summary>
    private void MovedOut(Region region, long page, int slot, byte* image)
    {
        PageWord word = region[page];
        ulong hash = _hash.Of(image);
        bool clean = IsUnchanged(word, hash);
        word = Evicted(word);
        if (clean)
        {
            region.Set(page, word.DropClean());
            _cache.Give(slot);
            return;
        }

        if (_sender.LeftFor(region, page) <= 0)
        {
            // It was clean when looked at in place and was stored to since: it goes back and stays dirty.
            MapBack(region, page, slot, ~hash);
            return;
        }

        WriteBack(region, page, word, slot, hash);
    }

    private bool IsUnchanged(PageWord word, ulong hash) => hash == _residents[word.Index].Hash && !word.Dirty;

    private PageWord Evicted(PageWord word)
    {
        _counts.Evictions++;
        return _residents.Evict(word);
    }

    private void MapBack(Region region, long page, int slot, ulong hash)
    {
        _installer.Fill(region, page, slot);
        int entry = _residents.Add(region, page, hash);
        PageWord word = region[page];
        region.Set(page, word.DropClean().StartLoad(0, false).LoadDone(entry, region.IsRemote(word)));
    }

    private void WriteBack(Region region, long page, PageWord word, int slot, ulong hash)
    {
        int write = _sender.Begin(region, page, slot, hash, null);
        region.Set(page, word.StartEvict(write));
        // What a careless evictor does; exists so that the tests can show that they would notice.
        if (_options.Defect == PagerDefect.AbsentAtMoveOut)
            region.Set(page, region[page].EvictDone(true));
        else
            UnderWay++;
        _counts.WriteBacks++;
        _sender.Send(write);
    }

    /// <summary>Pages of a read-only region are never dirty.</summary>
    private int DropRun(Region region, long page, int count)
    {
        _mapper.Drop(region.AddressOf(page), count);
        for (int i = 0; i < count; i++)
            region.Set(page + i, Evicted(region[page + i]).DropClean());
        _cache.GiveUnbacked(count);
        return count;
    }

    /// <summary>
    /// Without MOVE: hold off stores, look, copy if dirty, drop, wake. A page that the kernel holds for direct I/O
    /// can't be seen here, so a transfer into it may be lost: such programs must pin.
    /// </summary>
    private int CopyOut(Region region, long page)
    {
        nint address = region.AddressOf(page);
        PageWord word = region[page];
        _mapper.Protect(address, true);
        byte* view = _mapper.View(address);
        ulong hash = _hash.Of(view);
        int slot = -1;
        if (!IsUnchanged(word, hash))
        {
            slot = _sender.LeftFor(region, page) <= 0 ? -1 : _cache.Take(1, out _);
            if (slot < 0)
            {
                _mapper.Protect(address, false);
                _residents.Order.PutLast(word.Index);
                return 0;
            }

            PageInstaller.Copy(_cache.AddressOf(slot), view);
        }

        _mapper.Drop(address, 1);
        _cache.GiveUnbacked(1);
        word = Evicted(word);
        if (slot < 0)
            region.Set(page, word.DropClean());
        else
            WriteBack(region, page, word, slot, hash);
        _mapper.Wake(address);
        return 1;
    }

    /// <summary>The next victim's hash is then computed from the cache: 0.58 to 0.33 us.</summary>
    private void PrefetchIntoCache(int entry)
    {
        if (entry == 0)
            return;
        _mapper.Prefetch(_residents.RegionOf(entry)!.AddressOf(_residents[entry].Page));
    }
}
