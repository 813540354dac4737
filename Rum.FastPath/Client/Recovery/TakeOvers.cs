using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Takes segments over. First every silo that holds some of one records the token and says what it has that others may
/// not have. Nothing is asked twice of a shard whose replicas stay the same meanwhile, so silos that come and go
/// elsewhere don't hold it up.
/// </summary>
internal sealed unsafe partial class TakeOvers(
    PageClient client,
    PageClientOptions options,
    RequestTable slots,
    RequestStates states,
    PageAssemblies assemblies,
    RouteTable routes,
    FenceTable fences,
    RequestSender sender,
    StrongBox<PageClientCounters> counts
) : IDisposable
{
    /// <summary>As many as there may be at once.</summary>
    public const int Max = 8;

    private const long StaleEveryNs = 100_000_000;

    private readonly List<TakeOver> _all = [];
    private readonly LevelBuffers _buffers = new();

    public int Count => _all.Count;

    /// <summary>Whether one has ended that isn't reported yet.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>When one is to be looked at again, whatever comes.</summary>
    public long NextDueNs
    {
        get
        {
            long next = long.MaxValue;
            foreach (TakeOver takeOver in _all)
                next = Math.Min(next, takeOver.DueNs);
            return next;
        }
    }

    /// <summary>Begins one; false: there are too many, or there is no view yet.</summary>
    public bool TryBegin(in SegmentHandle segment, long pages, ulong cookie)
    {
        Invariant.Check(segment.Token != 0);
        if (_all.Count == Max || routes.Map is not { } map)
            return false;
        long extents = Math.Max(1, Layout.ExtentsFor(pages << Layout.PageShift));
        int shards = (segment.Flags & SegmentFlags.Pinned) != 0 ? 1 : (int)Math.Min(extents, map.RingShards);
        _all.Add(new TakeOver(segment, pages, cookie, shards, options.LevelEntriesMax, options.Defect));
        return true;
    }

    /// <summary>The silo that one waits for; 0 for none.</summary>
    public Incarnation WaitsFor(ulong cookie)
    {
        if (Find(cookie) is not { } takeOver)
            return default;
        foreach (ref readonly TakeOver.Silo silo in takeOver.Silos)
            if (!silo.HasEnded)
                return new Incarnation(silo.Incarnation);
        for (int i = 0; i < slots.Count; i++)
        {
            RequestSlot* slot = slots[i];
            if (
                slot->TakesOver
                && slot->Cookie == cookie
                && slot->State is RequestState.Sent or RequestState.Queued
                && slot->Peer >= 0
            )
                return routes.Peers[slot->Peer].Incarnation;
        }
        return default;
    }

    /// <summary>What is under way of it ends by itself, unheard. False: there is none.</summary>
    public bool Cancel(ulong cookie)
    {
        if (Find(cookie) is not { } takeOver)
            return false;
        for (int i = slots.Capacity; i < slots.QuestionsEnd; i++)
            if (slots[i]->TakesOver && slots[i]->Cookie == cookie && slots[i]->State != RequestState.Free)
                states.End(i);
        _all.Remove(takeOver);
        return true;
    }

    /// <summary>Carries all of them on; returns how many ended.</summary>
    public int Advance(long nowNs, Span<PageCompletion> completions)
    {
        int count = 0;
        HasEnded = false;
        for (int i = 0; i < _all.Count; )
        {
            TakeOver takeOver = _all[i];
            takeOver.DueNs = long.MaxValue;
            if (!Advance(takeOver, nowNs))
            {
                i++;
                continue;
            }
            if (count == completions.Length)
            {
                HasEnded = true;
                takeOver.DueNs = 0;
                i++;
                continue;
            }
            completions[count++] = new PageCompletion
            {
                Cookie = takeOver.Cookie,
                Operation = PageOperation.TakeOver,
                Status = takeOver.Failure,
                Version = new PageVersion(takeOver.Segment.Token, 0),
            };
            if (takeOver.Failure == PageStatus.Ok)
                counts.Value.TakeOvers++;
            Cancel(takeOver.Cookie);
            states.Cancel(takeOver.Cookie);
        }
        return count;
    }

    /// <summary>
    /// Questions stay with their silos when the view changes, or are asked again where the way is another one.
    /// </summary>
    public void Follow(RouteChange change)
    {
        for (int i = slots.Capacity; i < slots.QuestionsEnd; i++)
        {
            RequestSlot* slot = slots[i];
            if (!slot->TakesOver || slot->State is not (RequestState.Queued or RequestState.Sent))
                continue;
            ClientPeer peer = routes.Peers[slot->Peer];
            int stays = Array.IndexOf(change.Peers, peer);
            if (stays >= 0)
            {
                slot->Peer = stays;
                continue;
            }
            if (Find(slot->Cookie) is { } takeOver)
            {
                int at = takeOver.FindSilo(peer.Incarnation.Value);
                if (at >= 0)
                    takeOver.Silos[at].Step = TakeOver.Step.ToFence;
                takeOver.DueNs = 0;
            }
            states.End(i);
        }
    }

    /// <summary>A silo answers one of the questions that <see cref="TryAsk"/> put.</summary>
    public void Answered(int index, in RxFrame frame, AnyReply* reply)
    {
        RequestSlot question = *slots[index];
        ulong incarnation = routes.Peers[question.Peer].Incarnation.Value;
        states.End(index);
        TakeOver? takeOver = Find(question.Cookie);
        int at = takeOver?.FindSilo(incarnation) ?? -1;
        if (at < 0)
            return;
        ref TakeOver.Silo silo = ref takeOver!.Silos[at];
        ulong viewIndex =
            question.Kind == RequestKind.List ? ((ListPagesReply*)reply)->ViewIndex : ((FenceReply*)reply)->ViewIndex;
        switch (reply->Status)
        {
            case PageStatus.Ok when reply->Header.Incarnation == incarnation && viewIndex >= takeOver.Decree:
                silo.Decree = viewIndex;
                if (question.Kind == RequestKind.List)
                {
                    TakeList(takeOver, ref silo, frame, (ListPagesReply*)reply);
                    return;
                }
                fences.Record(question.Segment, incarnation, question.Token);
                bool lists = (reply->Header.Flags & FrameFlags.Unlevel) != 0 && silo.Lists;
                (silo.Step, silo.Cursor) = (lists ? TakeOver.Step.ToList : TakeOver.Step.Done, 0);
                return;
            case PageStatus.Fenced or PageStatus.Gone or PageStatus.OutOfMemory or PageStatus.Malformed:
                takeOver.Failure = reply->Status;
                return;
            default:
                silo.Step = TakeOver.Step.ToFence;
                silo.RetryNs = options.NowNs + options.ParkNs;
                routes.ReportStale();
                return;
        }
    }

    public void Dispose() => _buffers.Dispose();

    private TakeOver? Find(ulong cookie)
    {
        foreach (TakeOver takeOver in _all)
            if (takeOver.Cookie == cookie)
                return takeOver;
        return null;
    }

    /// <summary>True: it has ended, one way or the other.</summary>
    private bool Advance(TakeOver takeOver, long nowNs)
    {
        while (takeOver.Failure == PageStatus.Ok)
        {
            if (takeOver.Levels)
            {
                if (!Level(takeOver))
                    return false;
                if (!takeOver.BeginNextPart())
                    return true;
            }
            takeOver.BeginRound(routes.Map!);
            if (!AskSilos(takeOver, nowNs))
                return false;
            takeOver.EndRound(routes.Map!);
        }
        return true;
    }

    /// <summary>True: all have answered, and the view in force is as new as their answers.</summary>
    private bool AskSilos(TakeOver takeOver, long nowNs)
    {
        bool all = true;
        ulong newest = 0;
        if (takeOver.LeaveOut(routes.Map!))
            EndQuestionsToGone(takeOver);
        foreach (ref TakeOver.Silo silo in takeOver.Silos)
        {
            newest = Math.Max(newest, silo.Decree);
            if (silo.HasEnded)
                continue;
            int peer = routes.PeerWith(silo.Incarnation);
            all = false;
            if (silo.Step == TakeOver.Step.Asked || peer < 0)
                continue;
            if (nowNs < silo.RetryNs)
                takeOver.DueNs = Math.Min(takeOver.DueNs, silo.RetryNs);
            else if (!TryAsk(takeOver, ref silo, peer))
                takeOver.DueNs = Math.Min(takeOver.DueNs, nowNs + options.ParkNs);
        }
        if (all && newest <= routes.Map!.Decree)
            return true;
        // A silo that doesn't answer may have been taken out by a view that nobody tells us of.
        if (takeOver.StaleNs == 0)
            takeOver.StaleNs = nowNs + (all ? 0 : StaleEveryNs);
        if (nowNs >= takeOver.StaleNs)
        {
            takeOver.StaleNs = nowNs + StaleEveryNs;
            routes.ForgetStaleReport();
            routes.ReportStale();
        }
        takeOver.DueNs = Math.Min(takeOver.DueNs, takeOver.StaleNs);
        return false;
    }

    private void EndQuestionsToGone(TakeOver takeOver)
    {
        for (int i = slots.Capacity; i < slots.QuestionsEnd; i++)
        {
            RequestSlot* slot = slots[i];
            if (slot->State == RequestState.Free || !slot->TakesOver || slot->Cookie != takeOver.Cookie)
                continue;
            int silo = takeOver.FindSilo(routes.Peers[slot->Peer].Incarnation.Value);
            if (silo >= 0 && takeOver.Silos[silo].Step == TakeOver.Step.Gone)
                states.End(i);
        }
    }

    private bool TryAsk(TakeOver takeOver, ref TakeOver.Silo silo, int peer)
    {
        bool list = silo.Step == TakeOver.Step.ToList;
        int index = slots.TakeQuestion(list ? RequestKind.List : RequestKind.Fence);
        if (index < 0)
            return false;
        RequestSlot* slot = slots[index];
        slot->Cookie = takeOver.Cookie;
        slot->Segment = takeOver.Segment.Segment.Value;
        slot->Token = takeOver.Segment.Token;
        slot->Flags = takeOver.Segment.Flags;
        slot->Page = list ? silo.Cursor : 0;
        slot->Sequence = takeOver.Decree;
        slot->From = list ? ((ulong)takeOver.Plan.First << 32) | takeOver.Plan.End : 0;
        slot->Peer = peer;
        slot->TakesOver = slot->Unlevel = true;
        silo.Step = TakeOver.Step.Asked;
        sender.Enqueue(index);
        return true;
    }
}
