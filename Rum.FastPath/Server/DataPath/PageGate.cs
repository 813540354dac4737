using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>Validates a request against the current view: incarnation, generation, shard and epoch.</summary>
internal sealed unsafe class PageGate(
    Incarnation incarnation,
    PagePool pool,
    Learner learner,
    EngineState state,
    Action? viewIsBehind
)
{
    private const long BehindNs = 20_000_000;

    private ServerView? _view;
    private LocalShard[] _shards = [];
    private long _askedNs;

    public Incarnation Incarnation => incarnation;

    /// <summary>Null before the first. Any thread.</summary>
    public ServerView? View => Volatile.Read(ref _view);

    /// <summary>Segments whose writers must retry until an orderly stop is over; null for none.</summary>
    public HashSet<ulong>? Paused { get; set; }

    public PageStatus Check(FrameHeader* header)
    {
        PageStatus status = CheckView(header);
        if (Paused is not null && status == PageStatus.Ok && IsPaused(header))
            return PageStatus.NotReady;
        bool isTooLong = header->Type == FrameType.Read && ((ReadRequest*)header)->PageCount > FrameCodec.ReadPagesMax;
        return status == PageStatus.Ok && isTooLong ? PageStatus.Malformed : status;
    }

    private PageStatus CheckView(FrameHeader* header)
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
        LocalShard shard = ShardOf(header->Shard);
        if (shard.Role == ShardRole.None || shard.Epoch != header->Epoch)
        {
            // The client has a newer view than this silo.
            if (header->Epoch > shard.Epoch)
                FetchView();
            return PageStatus.StaleEpoch;
        }
        // A fence visits every engine, and the shard's own knows whether it has the tokens.
        if (shard.Role == ShardRole.InSync || (header->Type == FrameType.Fence && !pool.Place.Owns(header->Shard)))
            return PageStatus.Ok;
        // A learner acknowledges writes, but only once it knows which tokens are the segments'. It isn't read, nor
        // learned from, and may lack the pages that a clone would share.
        bool change =
            header->Type is FrameType.Write or FrameType.Trim or FrameType.Fence
            && (header->Flags & FrameFlags.Clone) == 0;
        return change && (learner.HasTokens(header->Shard) || pool.ForgetsTokens) ? PageStatus.Ok : PageStatus.NotReady;
    }

    /// <summary>A shard in the current view; epoch 0 and no role if it does not exist yet.</summary>
    public LocalShard ShardOf(ushort shard) => shard < _shards.Length ? _shards[shard] : default;

    public void Set(ServerView view)
    {
        pool.Window?.SetView(view.Generation, view.ReadableEpochs, pool.Place.Index, pool.Place.Count);
        // After a restore or a recovery of the council, one version may be another image.
        if (_view?.Generation != view.Generation)
            pool.Kept.Forget();
        _shards = view.Shards;
        Volatile.Write(ref _view, view);
        learner.Begin(view);
    }

    private bool IsPaused(FrameHeader* header) =>
        (header->Type == FrameType.Write && Paused!.Contains(((WriteRequest*)header)->Segment))
        || (header->Type == FrameType.Trim && Paused!.Contains(((TrimRequest*)header)->Segment));

    private static ulong RequiredViewIndex(FrameHeader* header) =>
        header->Type == FrameType.Fence
            ? ((FenceRequest*)header)->RequiredViewIndex
            : ((ListPagesRequest*)header)->RequiredViewIndex;

    private void FetchView()
    {
        if (state.NowNs < _askedNs + BehindNs)
            return;
        _askedNs = state.NowNs;
        viewIsBehind?.Invoke();
    }
}
