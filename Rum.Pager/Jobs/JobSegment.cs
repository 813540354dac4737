using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.Pager.Jobs;

/// <summary>
/// The anonymous segment that holds a job's slots. It grows ahead of need on a thread of its own, so that faults do not
/// wait for the council.
/// </summary>
internal sealed class JobSegment
{
    private const int StepPagesMin = 256,
        StepPagesUsual = 4096,
        PagesMax = 1 << 30,
        StackBytes = 256 << 10;
    private const long RetryNs = 1_000_000_000;

    private readonly ICouncilSession _council;
    private readonly WakeEvent _changed;
    private readonly SemaphoreSlim _wanted = new(0);
    private volatile int _pages = StepPagesMin;
    private volatile bool _growing;
    private volatile string? _refusal;
    private long _retryNs;

    /// <summary>
    /// Throws <see cref="CallException"/>. <paramref name="changed"/> is set after each attempt to grow.
    /// </summary>
    internal JobSegment(ICouncilSession council, byte copies, WakeEvent changed)
    {
        (_council, _changed) = (council, changed);
        long bytes = (long)_pages << Layout.PageShift;
        Result result = council.Execute(
            new Allocate(council.Session, UInt128.Zero, bytes, copies, SegmentFlags.None, default)
        );
        if (result is not SegmentResult { Error: RumError.None } segment)
            throw new CallException(result.Error, result.Message);
        Handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        new Thread(Run, StackBytes) { IsBackground = true, Name = "rum-upkeep" }.Start();
    }

    internal SegmentHandle Handle { get; }

    /// <summary>Whether the last attempt to grow failed.</summary>
    internal bool IsFull => _refusal is not null;

    /// <summary>Gives the table the slots that are there, and asks for more when few of them are free.</summary>
    internal void Supply(SlotTable slots, long nowNs)
    {
        bool growing = _growing;
        slots.Grow(_pages);
        if (growing || slots.Free >= StepOf(slots.Capacity) / 2 || nowNs < Volatile.Read(ref _retryNs))
            return;
        _growing = true;
        _wanted.Release();
    }

    /// <summary>Why it cannot grow, for a message.</summary>
    internal string Explain() =>
        $"the silos hold {ByteSize.Format((long)_pages << Layout.PageShift)} for it and grant no more ({_refusal})";

    private static int StepOf(int pages) => Math.Max(pages / 8 / StepPagesMin * StepPagesMin, StepPagesUsual);

    private void Run()
    {
        while (true)
        {
            _wanted.Wait();
            string? refusal = "a job can have 4 TiB at most";
            for (int step = StepOf(_pages); refusal is not null && step > 0; step = step / 4 & -StepPagesMin)
                if (_pages <= PagesMax - step)
                    refusal = Resize(_pages + step);
            Volatile.Write(ref _retryNs, refusal is null ? 0 : MonotonicClock.NowNs + RetryNs);
            _refusal = refusal;
            _growing = false;
            _changed.Set();
        }
    }

    private string? Resize(int pages)
    {
        try
        {
            Result result = _council.Execute(
                new Resize(_council.Session, Handle.Segment, (long)pages << Layout.PageShift)
            );
            if (result.Error != RumError.None)
                return result.Message;
            _pages = pages;
            return null;
        }
        catch (CallException failure)
        {
            return failure.Message;
        }
    }
}
