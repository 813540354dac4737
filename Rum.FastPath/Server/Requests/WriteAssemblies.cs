using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// Writes of which some fragments are here. Sets of four by (session, request slot): a fifth in a set pushes out the
/// oldest, whose sender then sends again. So memory is bounded and a flood of first fragments costs only those who
/// share its set.
/// </summary>
internal sealed unsafe class WriteAssemblies(PagePool pool, long ageNsMax) : IDisposable
{
    private const int Sets = 64,
        Ways = 4;

    private struct Entry
    {
        public WriteRequest Write;
        public PeerAddress Peer;
        public ulong Have;
        public long SinceNs;
        public uint Slot; // 0: the entry is free
    }

    private readonly NativeRegion _memory = new(Sets * Ways * (long)sizeof(Entry));
    private int _held;
    private long _lookAtNs = long.MaxValue;

    /// <summary>Slots that this can hold on to; the pool's reserve must be larger.</summary>
    public const int SlotsMax = Sets * Ways;

    /// <summary>
    /// Takes in a fragment that <see cref="FrameCodec.Check"/> passed. Returns the slot when it is whole (the caller's
    /// now), else 0;
    /// <paramref name="missing"/> has a bit for each fragment that isn't here, 0 where the page can't be taken in now.
    /// </summary>
    public uint Add(in RxFrame fragment, long nowNs, ref long dropped, out ulong missing)
    {
        missing = 0;
        var write = (WriteRequest*)fragment.Header;
        if (write->Header.FragmentCount > 64)
            return 0;
        Entry* entry = Find(fragment.Peer, write, ref dropped);
        // The path's MTU has changed, and the sender has split the page anew.
        if (entry->Slot != 0 && SameWrite(&entry->Write, write) && !SameFragments(&entry->Write.Header, &write->Header))
            Forget(entry);
        if (entry->Slot == 0)
        {
            entry->Slot = pool.Store.TakeSlot();
            if (entry->Slot == 0)
                return 0;
            if (_held++ == 0)
                _lookAtNs = nowNs + ageNsMax;
            entry->Write = *write;
            entry->Peer = fragment.Peer;
            entry->Have = 0;
            entry->SinceNs = nowNs;
        }
        else if (!SameWrite(&entry->Write, write))
        {
            return 0;
        }
        ulong bit = 1UL << write->Header.FragmentIndex,
            all = ulong.MaxValue >> (64 - write->Header.FragmentCount);
        missing = all & ~(entry->Have | bit);
        if ((entry->Have & bit) != 0)
            return 0;
        Buffer.MemoryCopy(
            fragment.Payload,
            pool.Slots.Address(entry->Slot) + write->Header.FragmentOffset,
            Layout.PageSize - write->Header.FragmentOffset,
            write->Header.Length
        );
        entry->Have |= bit;
        entry->SinceNs = nowNs;
        if (missing != 0)
            return 0;
        uint slot = entry->Slot;
        Free(entry);
        return slot;
    }

    /// <summary>
    /// When <see cref="AgeOut"/> is due, <see cref="long.MaxValue"/> while nothing is held: who holds nothing need not
    /// be woken.
    /// </summary>
    public long DueNs => _lookAtNs;

    /// <summary>
    /// Forgets what is too old, if it is time to look. Once in that age, whatever the traffic: none is held for more
    /// than twice as long.
    /// </summary>
    public void AgeOut(long nowNs, ref long dropped)
    {
        if (nowNs < _lookAtNs)
            return;
        _lookAtNs = nowNs + ageNsMax;
        for (Entry* entry = (Entry*)_memory.Start; entry < (Entry*)_memory.Start + SlotsMax; entry++)
        {
            if (entry->Slot == 0 || nowNs - entry->SinceNs < ageNsMax)
                continue;
            Forget(entry);
            dropped++;
        }
    }

    public void Dispose() => _memory.Dispose();

    private Entry* Find(PeerAddress peer, WriteRequest* write, ref long dropped)
    {
        ulong hash = ((write->Header.Session * 31) + write->RequestSlot) * 0x9E3779B97F4A7C15;
        Entry* set = (Entry*)_memory.Start + ((hash >> 58) * Ways);
        Entry* free = null,
            oldest = set;
        for (Entry* entry = set; entry < set + Ways; entry++)
        {
            if (entry->Slot == 0)
            {
                free = entry;
                continue;
            }
            if (
                entry->Write.Header.Session == write->Header.Session
                && entry->Write.RequestSlot == write->RequestSlot
                && entry->Peer == peer
            )
            {
                // A request slot has one request at a time: another counter ends the one before. (A late duplicate of
                // an old one may win here; resends settle it.)
                if (entry->Write.RequestCounter != write->RequestCounter)
                    Forget(entry);
                return entry;
            }
            if (entry->SinceNs < oldest->SinceNs || oldest->Slot == 0)
                oldest = entry;
        }
        if (free != null)
            return free;
        Forget(oldest);
        dropped++;
        return oldest;
    }

    private static bool SameWrite(WriteRequest* a, WriteRequest* b) =>
        a->Segment == b->Segment && a->FirstPage == b->FirstPage && a->Version == b->Version;

    private static bool SameFragments(FrameHeader* a, FrameHeader* b) =>
        a->FragmentCount == b->FragmentCount && FrameCodec.FragmentSize(a) == FrameCodec.FragmentSize(b);

    private void Forget(Entry* entry)
    {
        pool.Slots.Return(entry->Slot);
        Free(entry);
    }

    private void Free(Entry* entry)
    {
        entry->Slot = 0;
        if (--_held == 0)
            _lookAtNs = long.MaxValue;
    }
}
