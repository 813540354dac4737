using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Simulation.Jobs;

/// <summary>
/// Silos that answer late and out of order, refuse some requests, and lose segments. A page is its first word.
/// </summary>
/// <param name="same">Another channel to these silos.</param>
internal sealed unsafe class SimulatedSlots(Random random, SimulatedSlots? same = null) : IPageChannel
{
    private readonly Dictionary<SegmentId, ulong[]> _segments = same?._segments ?? [];
    private readonly List<Request> _requests = [];
    private ulong _lastSegment;

    /// <summary>What the lost segments held.</summary>
    public HashSet<ulong> LostValues { get; } = [];

    /// <summary>A planted defect: a second write of a slot is acknowledged but not stored.</summary>
    public bool IgnoresRewrites { get; init; }

    public int Capacity => 512;

    public int Outstanding => _requests.Count;

    public int LandingBuffers => 0;

    public long NextDeadlineNs => long.MaxValue;

    public bool NeedsTimers => false;

    public SegmentHandle Allocate(int pages)
    {
        _segments[new(++_lastSegment)] = new ulong[pages];
        return new(new(_lastSegment), 1, default, default);
    }

    public void Free(SegmentId segment) => _segments.Remove(segment);

    public void Lose(SegmentId segment)
    {
        if (_segments.Remove(segment, out ulong[]? values))
            LostValues.UnionWith(values);
    }

    public int PagesPerWrite(in SegmentHandle segment, long page) => 32;

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie, byte* into)
    {
        if (Outstanding + count > Capacity)
            return false;
        for (int i = 0; i < count; i++)
            _requests.Add(
                new(PageOperation.Read, segment.Segment, page + i, 1, cookie, (nint)into + i * Layout.PageSize)
            );
        return true;
    }

    public bool TryWrite(in SegmentHandle segment, long page, int count, byte* images, ulong cookie)
    {
        _requests.Add(new(PageOperation.Write, segment.Segment, page, count, cookie, (nint)images));
        return true;
    }

    public int Poll(long nowNs, Span<PageCompletion> completions)
    {
        int count = random.Next(3) == 0 ? 0 : Math.Min(random.Next(completions.Length), _requests.Count);
        for (int i = 0; i < count; i++)
        {
            int index = random.Next(Math.Min(_requests.Count, 20));
            Request request = _requests[index];
            _requests.RemoveAt(index);
            completions[i] = new PageCompletion
            {
                Cookie = request.Cookie,
                Page = request.Page,
                Operation = request.Operation,
                Status = Serve(request),
                Image = (byte*)request.Images,
            };
        }
        return count;
    }

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie) =>
        throw new NotSupportedException();

    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
        TryWrite(segment, page, 1, image, cookie);

    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        throw new NotSupportedException();

    public void Lend(byte* buffer) => throw new NotSupportedException();

    public void Submit() { }

    public int WaitDescriptors(Span<int> descriptors) => 0;

    public bool PrepareWait() => false;

    public void FinishWait() { }

    private PageStatus Serve(Request request)
    {
        if (!_segments.TryGetValue(request.Segment, out ulong[]? values))
            return PageStatus.Lost;
        if (random.Next(2000) == 0)
            return PageStatus.NotReady;
        for (int i = 0; i < request.Count; i++)
        {
            var word = (ulong*)(request.Images + i * Layout.PageSize);
            if (request.Operation == PageOperation.Read)
                *word = values[request.Page + i];
            else if (!IgnoresRewrites || values[request.Page + i] == 0)
                values[request.Page + i] = *word;
        }
        return PageStatus.Ok;
    }

    private sealed record Request(
        PageOperation Operation,
        SegmentId Segment,
        long Page,
        int Count,
        ulong Cookie,
        nint Images
    );
}
