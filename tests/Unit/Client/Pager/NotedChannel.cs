using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Unit.Tests.Pager;

/// <summary>A channel that notes what is asked of it, and answers nothing: the test does.</summary>
internal sealed unsafe class NotedChannel : IPageChannel
{
    public List<(long Page, int Count, ulong Cookie)> Reads { get; } = [];

    /// <summary>Each with the first byte of its image; null for a page of zeros.</summary>
    public List<(long Page, byte? First)> Writes { get; } = [];

    public List<ulong> WriteCookies { get; } = [];

    public Queue<PageCompletion> Answers { get; } = [];

    public List<ulong> Cancelled { get; } = [];

    /// <summary>Whether it takes no request.</summary>
    public bool IsFull { get; set; }

    public int Capacity => int.MaxValue;

    public int Outstanding => Reads.Count + Writes.Count;

    public int LandingBuffers => 0;

    public long NextDeadlineNs => long.MaxValue;

    public bool NeedsTimers => false;

    public bool TakesOver { get; set; }

    public long ProgressNs { get; set; }

    long IPageChannel.TakeOverProgressNs(ulong cookie) => ProgressNs;

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie)
    {
        if (!IsFull)
            Reads.Add((page, count, cookie));
        return !IsFull;
    }

    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie)
    {
        if (IsFull)
            return false;
        Writes.Add((page, image is null ? null : *image));
        WriteCookies.Add(cookie);
        return true;
    }

    public int Cancel(ulong cookie)
    {
        Cancelled.Add(cookie);
        return 1;
    }

    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        throw new NotSupportedException();

    public void Lend(byte* buffer) => throw new NotSupportedException();

    public void Submit() { }

    public int Poll(long nowNs, Span<PageCompletion> completions) => Answers.TryDequeue(out completions[0]) ? 1 : 0;

    public int WaitDescriptors(Span<int> descriptors) => -1;

    public bool PrepareWait() => false;

    public void FinishWait() { }
}
