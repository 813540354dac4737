using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;

namespace Rum.Pager.Jobs;

/// <summary>
/// Keeps the job's slots a little ahead of its need. It grows by adding a segment, which the council places wherever
/// there is capacity. A segment that is lost or no longer needed is emptied and freed.
/// </summary>
internal sealed class JobCapacity(IJobCluster cluster, SegmentOrders orders, JobEngine engine, bool mayHaveWorkers)
{
    private const int StepPagesMin = 8192,
        StepPart = 8,
        PagesMax = 1 << 30,
        SegmentsMax = 4096;
    private const long RetryNs = 1_000_000_000,
        SurplusNs = 2_000_000_000;

    private readonly SlotTable _slots = engine.Slots;
    private SegmentOrders.Outcome? _failure;
    private ClusterView? _view;
    private long _retryNs;
    private long _neededNs;
    private long _sweepNs;

    /// <summary>Whether the council has refused the last request for more.</summary>
    internal bool IsFull => _failure is { IsRefusal: true };

    private int Step => Math.Max((_slots.Capacity - _slots.Free) / StepPart & -SegmentOrders.PagesMin, StepPagesMin);

    /// <summary>Tries a first small segment, so that a job which can never have one fails at its start.</summary>
    internal void Start(bool required)
    {
        SegmentOrders.Outcome first = orders.AllocateNow(SegmentOrders.PagesMin);
        if (first.IsRefusal && (required || first.Error != RumError.OutOfMemory))
            throw new CallException(first.Error, first.Message);
        Accept(first, 0);
    }

    /// <summary>Adds the slots that have come, and asks for more when the job is about to run out of them.</summary>
    internal void Supply(bool watched, long nowNs)
    {
        if (orders.Take() is { } outcome)
            Accept(outcome, nowNs);
        if (cluster.Council?.View is { } view && !ReferenceEquals(view, _view))
            MarkLost(_view = view);
        bool evictsSoon = watched && (engine.Room.Free < StepPagesMin || engine.Core.NeedsRetry);
        if (!evictsSoon || _slots.Free >= Step / 2 || orders.IsBusy || nowNs < _retryNs || TryFree() || TryReopen())
            return;
        if (_slots.Capacity < PagesMax && _slots.Segments.Length < SegmentsMax)
            orders.Allocate(Math.Min(Step, PagesMax - _slots.Capacity));
        else
            Accept(new(RumError.OutOfMemory, $"a job can have 4 TiB in {SegmentsMax} segments at most"), nowNs);
    }

    /// <summary>Called now and then: gives capacity back.</summary>
    internal void Check(long nowNs)
    {
        if (_slots.Free >= 2 * Step)
            (_failure, _slots.IsScarce) = (null, false);
        else
            _neededNs = nowNs;
        while (nowNs - _neededNs >= SurplusNs && EmptiestSpare() is { } spare)
            _slots.SetUse(spare, SlotUse.Draining);
        if (!orders.IsBusy)
            TryFree();
        // A sweep of a large job takes long, and lost pages that the program never frees would keep it going.
        foreach (SlotSegment segment in _slots.Segments)
        {
            if (segment is { Use: SlotUse.Open } or { Used: 0 } || nowNs < _sweepNs)
                continue;
            engine.Sweeper.Start();
            _sweepNs = nowNs + RetryNs / 2 + 200L * _slots.Capacity;
        }
    }

    /// <summary>Why it does not grow, for a message.</summary>
    internal string Explain() =>
        IsFull
            ? $"the silos hold {ByteSize.Format((long)_slots.Capacity << Layout.PageShift)} for it and grant no more "
                + $"({_failure!.Message})"
            : _failure?.Message.TrimEnd('.') ?? "the council does not answer";

    private void Accept(SegmentOrders.Outcome outcome, long nowNs)
    {
        if (engine.Core.Channel is null && cluster.Channel is { } channel)
            engine.Connect(channel, mayHaveWorkers);
        engine.Core.Counts.Samples = cluster.FaultSamples;
        if (outcome.Pages > 0)
            _slots.Add(outcome.Segment, outcome.Pages);
        _failure = outcome.Error == RumError.None ? null : outcome;
        (_retryNs, _view) = (_failure is null ? 0 : nowNs + RetryNs, null);
        if (IsFull && (!_slots.IsScarce || _slots.Free == 0))
            engine.Sweeper.Start();
        _slots.IsScarce = IsFull;
        if (outcome is { Pages: 0, Error: RumError.None })
            TryFree();
    }

    private void MarkLost(ClusterView view)
    {
        foreach (SlotSegment segment in _slots.Segments)
        {
            for (long extent = Layout.ExtentOfPage(segment.Pages - 1); extent >= 0; extent--)
            {
                ShardId shard = SegmentLayout.ShardOf(
                    segment.Handle.FirstShard,
                    segment.Handle.Flags,
                    extent,
                    view.RingShards
                );
                if (view.FindShard(shard.Value)?.State == ShardState.Lost)
                    _slots.SetUse(segment, SlotUse.Lost);
            }
        }
    }

    // The pages of all draining segments must fit into the open ones.
    private SlotSegment? EmptiestSpare()
    {
        int spare = _slots.Free - Step / 2;
        SlotSegment? emptiest = null;
        foreach (SlotSegment segment in _slots.Segments)
            spare -= segment.Use == SlotUse.Draining ? segment.Used : 0;
        foreach (SlotSegment segment in _slots.Segments)
            if (segment.Use == SlotUse.Open && segment.Pages <= spare && !(emptiest?.FreeShare >= segment.FreeShare))
                emptiest = segment;
        return emptiest;
    }

    private bool TryFree()
    {
        foreach (SlotSegment segment in _slots.Segments)
        {
            if (segment is not { Used: 0, Use: not SlotUse.Open })
                continue;
            _slots.Remove(segment);
            orders.Free(segment.Handle.Segment);
            return true;
        }
        return false;
    }

    private bool TryReopen()
    {
        foreach (SlotSegment segment in _slots.Segments)
        {
            if (segment.Use != SlotUse.Draining)
                continue;
            _slots.SetUse(segment, SlotUse.Open);
            return true;
        }
        return false;
    }
}
