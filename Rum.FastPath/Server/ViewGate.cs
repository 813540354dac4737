using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>The view in force, and whether a request may be served under it.</summary>
internal sealed unsafe class ViewGate(
    Incarnation incarnation,
    PagePool pool,
    Learner learner,
    PollClock clock,
    Action? viewIsBehind
)
{
    private const long BehindNs = 20_000_000;

    private ServerView? _view;
    private long _askedNs;

    public Incarnation Incarnation => incarnation;

    /// <summary>Null before the first. Any thread.</summary>
    public ServerView? View => Volatile.Read(ref _view);

    public void Set(ServerView view)
    {
        pool.Window?.SetView(view.Generation, view.ReadableEpochs, pool.Place.Index, pool.Place.Count);
        Volatile.Write(ref _view, view);
        learner.Begin(view);
    }

    public PageStatus Check(FrameHeader* header)
    {
        if (header->Incarnation != incarnation.Value)
            return PageStatus.StaleIncarnation;
        ServerView? view = _view;
        if (view == null)
            return PageStatus.NotReady;
        if (header->Generation != view.Generation)
            return PageStatus.StaleEpoch;
        if (header->Type == FrameType.ListPages || (header->Type == FrameType.Fence && RequiredViewIndex(header) != 0))
        {
            // About a segment, not about a shard: whoever takes it over compares the views.
            if (RequiredViewIndex(header) <= view.Decree)
                return PageStatus.Ok;
            FetchView();
            return PageStatus.NotReady;
        }
        if (!view.Holds(header->Shard, header->Epoch))
        {
            // Who asks knows of a later decree than this silo does.
            if (header->Epoch > view.Epoch(header->Shard))
                FetchView();
            return PageStatus.StaleEpoch;
        }
        // A fence visits every engine, and the shard's own knows whether it has the tokens.
        if (!view.Learns(header->Shard) || (header->Type == FrameType.Fence && !pool.Place.Owns(header->Shard)))
            return PageStatus.Ok;
        // A learner acknowledges writes, but only once it knows which tokens are the segments'. It isn't read, nor
        // learned from, and may lack the pages that a clone would share.
        bool change =
            header->Type is FrameType.Write or FrameType.Trim or FrameType.Fence
            && (header->Flags & FrameFlags.Clone) == 0;
        return change && (learner.HasTokens(header->Shard) || pool.ForgetsTokens) ? PageStatus.Ok : PageStatus.NotReady;
    }

    private static ulong RequiredViewIndex(FrameHeader* header) =>
        header->Type == FrameType.Fence
            ? ((FenceRequest*)header)->RequiredViewIndex
            : ((ListPagesRequest*)header)->RequiredViewIndex;

    private void FetchView()
    {
        if (clock.NowNs < _askedNs + BehindNs)
            return;
        _askedNs = clock.NowNs;
        viewIsBehind?.Invoke();
    }
}
