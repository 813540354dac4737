using System.Numerics;
using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Client;

/// <summary>
/// The slots of requests: first those that callers ask for, then questions to silos, legs, and parts of reads. A slot
/// is in the list that its state names or in none, and lists are chained by the slots themselves. Allocates nothing
/// after its start.
/// </summary>
internal sealed unsafe class RequestTable : IDisposable
{
    // Slots of their own, so that the writes that wait for an answer can't starve the question.
    private const int Questions = 32;

    // Parts exist only while they are in flight, and the congestion window has few at a time.
    private const int Parts = 64;

    private readonly NativeRegion _memory;
    private readonly int _partsStart;
    private readonly RequestSlot* _slots;

    // Legs are most of the table, and take no memory before they are needed.
    private int _legsEnd;
    private SlotList _free = SlotList.Empty,
        _freeQuestions = SlotList.Empty,
        _freeLegs = SlotList.Empty,
        _freeParts = SlotList.Empty;

    /// <summary>The requests in the states of these names.</summary>
    public SlotList Parked = SlotList.Empty,
        Direct = SlotList.Empty,
        Failing = SlotList.Empty;

    /// <summary>Room for so many requests, and for the legs of as many.</summary>
    public RequestTable(int capacity)
    {
        Capacity = capacity;
        QuestionsEnd = capacity + Questions;
        _partsStart = QuestionsEnd + (capacity * SiloSet.Max);
        Count = _partsStart + Parts;
        _memory = new NativeRegion((long)Count * sizeof(RequestSlot));
        _slots = (RequestSlot*)_memory.Start;
        _legsEnd = QuestionsEnd;
        for (int i = 0; i < Count; i = i + 1 == QuestionsEnd ? _partsStart : i + 1)
            Prepare(i);
    }

    /// <summary>Requests of callers: the slots below this number.</summary>
    public int Capacity { get; }

    /// <summary>Questions are from <see cref="Capacity"/> up to this number.</summary>
    public int QuestionsEnd { get; }

    /// <summary>All slots.</summary>
    public int Count { get; }

    /// <summary>Requests of callers that haven't ended.</summary>
    public int Used { get; private set; }

    /// <summary>Parts of reads that haven't ended.</summary>
    public int PartsUsed { get; private set; }

    /// <summary>How many requests are in the state of this name.</summary>
    public int Fencing { get; set; }

    /// <summary>Whether there is one for a caller's request.</summary>
    public bool HasFree => _free.First >= 0;

    public RequestSlot* this[int index] => _slots + index;

    /// <summary>Steps from 0 to <see cref="Count"/> through the slots of callers' requests and their parts.</summary>
    public int NextRequest(int index) => index + 1 == Capacity ? _partsStart : index + 1;

    /// <summary>A slot for a caller's request; -1: none is free.</summary>
    public int Take(in SegmentHandle segment, RequestKind kind, long page, int count, ulong cookie)
    {
        Invariant.Check(
            (page & (Layout.PagesPerExtent - 1)) + count <= Layout.PagesPerExtent
                && page >= 0
                && segment.Segment.Value != 0
        );
        int index = _free.First;
        if (index < 0)
            return -1;
        Remove(ref _free, index);
        Used++;
        RequestSlot* slot = _slots + index;
        slot->Cookie = cookie;
        slot->Segment = segment.Segment.Value;
        slot->Page = (ulong)page;
        slot->Count = (ushort)count;
        slot->Token = segment.Token;
        slot->Sequence = 0;
        slot->FirstShard = segment.FirstShard.Value;
        slot->Flags = segment.Flags;
        slot->Kind = kind;
        slot->Image = slot->Into = null;
        slot->Pending = 1;
        slot->Missing = slot->Claimed = 0;
        slot->Cost = 1;
        slot->Counter++;
        slot->Peer = -1;
        slot->FirstSentNs = 0;
        slot->Others = false;
        slot->Moves = slot->Probes = 0;
        slot->Late = 0;
        slot->Frames = SlotFrames.Long;
        slot->Loses = slot->OnDemand = false;
        slot->TakesOver = slot->Unlevel = false;
        slot->From = slot->Source = 0;
        return index;
    }

    /// <summary>Whether <see cref="SplitOff"/> may be called.</summary>
    public bool CanSplit(int index) =>
        _slots[index] is { Kind: RequestKind.Read, TakesOver: false } && _freeParts.First >= 0;

    /// <summary>
    /// Makes the first missing pages of a read a request of their own, with the same cookie and in no list. The read
    /// must miss more than these, and have no fragments waiting.
    /// </summary>
    public int SplitOff(int index, int pages)
    {
        int front = _freeParts.First;
        Remove(ref _freeParts, front);
        PartsUsed++;
        RequestSlot* rest = _slots + index,
            part = _slots + front;
        uint counter = part->Counter + 1;
        *part = *rest;
        part->Counter = counter;
        for (int i = 0; i < pages; i++)
            rest->Pending &= rest->Pending - 1;
        Invariant.Check(rest->Pending != 0 && rest->FirstAssembly < 0);
        int span = BitOperations.TrailingZeroCount(rest->Pending);
        part->Pending &= ~rest->Pending;
        (part->Count, part->Cost) = ((ushort)span, pages);
        (rest->Count, rest->Cost) = ((ushort)(rest->Count - span), rest->Cost - pages);
        rest->Page += (ulong)span;
        rest->Pending >>= span;
        rest->Claimed >>= span;
        if (rest->Into != null)
            rest->Into += (long)span << Layout.PageShift;
        return front;
    }

    /// <summary>A slot for a question to a silo, for which requests wait; -1: none is free.</summary>
    public int TakeQuestion(RequestKind kind)
    {
        int index = _freeQuestions.First;
        if (index < 0)
            return -1;
        Remove(ref _freeQuestions, index);
        RequestSlot* slot = _slots + index;
        uint counter = slot->Counter + 1;
        *slot = new RequestSlot
        {
            Kind = kind,
            Counter = counter,
            Peer = -1,
            Count = 1,
            Pending = 1,
            FirstAssembly = -1,
            Parent = -1,
            FirstLeg = -1,
            NextLeg = -1,
        };
        return index;
    }

    /// <summary>Gives back what was taken for a request, a part or a question, once it is in no list.</summary>
    public void Give(int index)
    {
        if (index < Capacity)
            Used--;
        else if (index >= _partsStart)
            PartsUsed--;
        Append(ref FreeListOf(index), index);
    }

    /// <summary>Adds the leg of a change that goes to one of its replicas. There is one for each that may be.</summary>
    public void AddLeg(int change, int replica)
    {
        RequestSlot* whole = _slots + change;
        if (_freeLegs.First < 0)
            Prepare(_legsEnd++);
        int index = _freeLegs.First;
        Remove(ref _freeLegs, index);
        RequestSlot* leg = _slots + index;
        uint counter = leg->Counter + 1;
        *leg = *whole;
        leg->State = RequestState.Free;
        leg->Counter = counter;
        leg->Parent = change;
        leg->Replica = (byte)replica;
        leg->Peer = leg->FirstAssembly = leg->FirstLeg = -1;
        leg->FirstSentNs = 0;
        leg->Probes = 0;
        leg->Late = 0;
        leg->Frames = SlotFrames.Long;
        leg->NextLeg = whole->FirstLeg;
        whole->FirstLeg = index;
    }

    /// <summary>Takes a leg from its change and gives it back, once it is in no list.</summary>
    public void RemoveLeg(int index)
    {
        RequestSlot* leg = _slots + index;
        int* link = &_slots[leg->Parent].FirstLeg;
        while (*link != index)
            link = &_slots[*link].NextLeg;
        *link = leg->NextLeg;
        leg->Parent = leg->NextLeg = -1;
        Append(ref _freeLegs, index);
    }

    public void Append(ref SlotList list, int index)
    {
        _slots[index].Next = -1;
        _slots[index].Previous = list.Last;
        if (list.Last >= 0)
            _slots[list.Last].Next = index;
        else
            list.First = index;
        list.Last = index;
    }

    public void PutFirst(ref SlotList list, int index)
    {
        _slots[index].Previous = -1;
        _slots[index].Next = list.First;
        if (list.First >= 0)
            _slots[list.First].Previous = index;
        else
            list.Last = index;
        list.First = index;
    }

    public void Remove(ref SlotList list, int index)
    {
        RequestSlot* slot = _slots + index;
        if (slot->Previous >= 0)
            _slots[slot->Previous].Next = slot->Next;
        else
            list.First = slot->Next;
        if (slot->Next >= 0)
            _slots[slot->Next].Previous = slot->Previous;
        else
            list.Last = slot->Previous;
    }

    public void MoveLast(ref SlotList list, int index)
    {
        Remove(ref list, index);
        Append(ref list, index);
    }

    /// <summary>Takes a queued or sent request out of its peer's list, and out of the pages in flight.</summary>
    public void RemoveFrom(ClientPeer peer, int index)
    {
        RequestSlot* slot = _slots + index;
        if (slot->State == RequestState.Sent)
        {
            Remove(ref peer.Sent, index);
            peer.InFlight -= slot->Cost;
            peer.Port.LeaveWindow(slot);
        }
        else
        {
            Remove(ref peer.QueueOf(slot), index);
        }
        slot->State = RequestState.Free;
    }

    /// <summary>Checks its own lists, and notes their slots as seen. Slow.</summary>
    public void CheckLists(bool[] seen)
    {
        CheckList(Parked, RequestState.Parked, seen);
        CheckList(Direct, RequestState.Direct, seen);
        CheckList(Failing, RequestState.Failing, seen);
        CheckList(_free, RequestState.Free, seen);
        CheckList(_freeQuestions, RequestState.Free, seen);
        CheckList(_freeLegs, RequestState.Free, seen);
        CheckList(_freeParts, RequestState.Free, seen);
        seen.AsSpan(_legsEnd.._partsStart).Fill(true);
    }

    /// <summary>Checks that a list's slots are in this state and in no other list, and notes them as seen.</summary>
    public void CheckList(SlotList list, RequestState state, bool[] seen)
    {
        int previous = -1;
        for (int i = list.First; i >= 0; previous = i, i = _slots[i].Next)
        {
            Invariant.Check(!seen[i] && _slots[i].State == state && _slots[i].Previous == previous);
            seen[i] = true;
        }
        Invariant.Check(list.Last == previous);
    }

    public void Dispose() => _memory.Dispose();

    private ref SlotList FreeListOf(int index) =>
        ref index < Capacity
            ? ref _free
            : ref index < QuestionsEnd ? ref _freeQuestions : ref index < _partsStart ? ref _freeLegs : ref _freeParts;

    private void Prepare(int index)
    {
        RequestSlot* slot = _slots + index;
        slot->FirstAssembly = slot->Peer = slot->Parent = slot->FirstLeg = slot->NextLeg = -1;
        Append(ref FreeListOf(index), index);
    }
}
