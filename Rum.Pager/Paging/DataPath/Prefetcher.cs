using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Chooses the pages that nobody has asked for yet: windows ahead of streams, unmapped until their first fault, the
/// next pages of a stride, and the neighbours and successors of a page that somebody waits for, as many as have been
/// used before.
/// </summary>
internal sealed class Prefetcher(
    IPageChannel channel,
    PagerEngineOptions options,
    FetchTable fetches,
    AheadList ahead,
    Fetcher fetcher,
    CacheMemory cache,
    Evictor evictor,
    HugeWindows huge,
    PagerCounts counts
)
{
    // Windows asked for beyond the one that the program is in: one travels while the next is being read at the silo.
    private const int WindowsAhead = 2;

    // Successors that are looked at for one miss, those that are here among them.
    private const int SuccessorsMax = 4;

    // As many as travel at once have room.
    private readonly StreamTable _streams = new(
        Math.Min(Math.Min(options.WindowPages, SlotPool.Run), AheadList.WindowsMax(options.CachePages) / WindowsAhead)
    );
    private readonly StrideDetector _strides = new(
        Math.Min(options.WindowPages / 2, AheadList.WindowsMax(options.CachePages))
    );
    private readonly SuccessorTable? _successors = options.WindowPages > 0 ? new(options.CachePages) : null;
    private readonly Neighbourhoods _neighbours = new(
        options is { Neighbours: true, WindowPages: > 0 } ? Neighbourhoods.MostFor(options.CachePages) : 0
    );

    /// <summary>
    /// The block of the heap that an address is in, none of no bytes; a hint, which may be of a moment ago. Null:
    /// nobody knows.
    /// </summary>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt { get; set; }

    /// <summary>
    /// What a program allocated as a little more than a page, such as a database's pages with their headers, it uses as
    /// one.
    /// </summary>
    internal PageUse UseOf(nint touched)
    {
        long page = touched >> Layout.PageShift;
        return BlockAt?.Invoke(touched) is (nint start, > Layout.PageSize and <= 2 * Layout.PageSize and int bytes)
            ? new(page, (int)(page - (start >> Layout.PageShift)), (int)(Layout.PagesFor(start + bytes) - page - 1))
            : new(page);
    }

    /// <summary>
    /// Fetches an absent page: a stream of faults has its next pages fetched ahead, any other page brings its
    /// neighbours. <paramref name="touched"/>: the address, as exact as the machine says; 0 for a pin. False: as
    /// <see cref="Fetcher.StartDemand"/>.
    /// </summary>
    internal bool Miss(Region region, long page, nint touched, long nowNs)
    {
        huge.Missed(region, page);
        int stream = _streams.Window > 0 ? _streams.Of(region, page) : -1;
        bool streams = stream >= 0 && _streams[stream].Window > 0;
        if (!streams && touched != 0)
            return StartBlock(region, page, touched, stream, nowNs);
        if (!fetcher.StartDemand(region, page, local: false, touches: touched != 0, nowNs))
            return false;
        if (streams)
            StartNext(region, stream, page + _streams[stream].Direction);
        return true;
    }

    /// <summary>Waits for a page that is on its way. Where it was a guess, that was right, and more follow.</summary>
    internal void Hit(Region region, long page, int fetch, bool touches, long nowNs)
    {
        ref PageFetch f = ref fetches[fetch];
        bool guessed = f.Ahead && f.Wanted == 0;
        if (guessed && f.Trial > 0)
            JudgeTrial(ref f, used: true);
        // The fetch may end with the call.
        (int stream, (long first, int count)) = (f.Stream, fetcher.WindowOf(f));
        fetcher.Want(fetch, page, touches, nowNs);
        if (!guessed)
            return;
        FollowHit(region, stream, first, count);
        evictor.WantRoom();
    }

    /// <summary>
    /// Notes a fault that needs no fetch; returns the direction of the stream that it continues, or 0.
    /// </summary>
    internal int Continues(Region region, long page) =>
        _streams[_streams.Of(region, page)] is { Window: > 0 } stream ? stream.Direction : 0;

    /// <summary>The pages that came with that fault.</summary>
    internal void Filled(Region region, long page, long first, int count) =>
        _streams.Extend(region, page, first, count);

    /// <summary>Fetches and maps a window from the front of a range. Returns its pages; 0: not now.</summary>
    internal int StartRange(Region region, long page, long end) =>
        StartWindow(
            region,
            page,
            (int)Math.Min(Math.Max(_streams.Window, 1), end - page),
            atOnce: true,
            arrival: Arrival.Announced
        );

    /// <summary>A region is gone.</summary>
    internal void Forget(Region region)
    {
        _streams.Forget(region);
        huge.Forget(region);
    }

    /// <summary>Ends trials whose pages nobody has used while a good part of the cache changed.</summary>
    internal void EndTrials()
    {
        for (int fetch = ahead.Oldest, next; fetch >= 0; fetch = next)
        {
            ref PageFetch f = ref fetches[fetch];
            next = f.Next;
            if (f.Trial == 0)
                continue;
            if (counts.Evictions - f.Evictions < options.CachePages / Neighbourhoods.TrialPart)
                return;
            if (!f.IsIdle || f.Region!.Closed)
                continue;
            JudgeTrial(ref f, used: false);
            fetcher.DropIfAhead(fetch);
        }
    }

    /// <summary>
    /// After the first fault in a window: as many pages are asked for beyond it as <see cref="WindowsAhead"/> windows
    /// hold.
    /// </summary>
    private void FollowHit(Region region, int s, long first, int count)
    {
        if (s < 0)
            return;
        ref StreamTable.Stream stream = ref _streams[s];
        if (stream.Region != region)
            return;
        stream.Window = Math.Min(stream.Window * 2, _streams.Window);
        for (int n = 0; n < WindowsAhead; n++)
        {
            long ahead = stream.Direction > 0 ? stream.Last - (first + count - 1) : first - stream.Last;
            if (ahead < 0 || ahead >= (long)stream.Window * WindowsAhead)
                return;
            if (!StartNext(region, s, stream.Last + stream.Direction))
                return;
        }
    }

    private bool StartNext(Region region, int s, long next)
    {
        ref StreamTable.Stream stream = ref _streams[s];
        bool down = stream.Direction < 0;
        int count = stream.Window,
            got = 0;
        if (next < 0)
            return false;
        if (huge.Suit(region, stream.Fetched))
        {
            // Small windows lead to where a huge page begins.
            int within = (int)(region.AddressOf(next) >> Layout.PageShift) & (huge.Size - 1),
                left = down ? within + 1 : huge.Size - within;
            count = Math.Min(count, left);
            if (left == huge.Size)
                got = StartHuge(region, down ? next - left + 1 : next, s);
        }

        long first = down ? Math.Max(next - count + 1, 0) : next;
        if (got == 0)
            got = StartWindow(region, first, down ? (int)(next - first + 1) : count, s, fromEnd: down);
        if (got == 0)
            return false;
        stream.Fetched += got;
        stream.First = stream.Last = next + (stream.Direction * (got - 1));
        return true;
    }

    /// <summary>Asks for a huge page as one window. Returns its pages; 0: not now.</summary>
    private int StartHuge(Region region, long first, int stream)
    {
        int size = huge.Size;
        if (
            FetchableRun(region, first, 1, size) < size
            || channel.Capacity - channel.Outstanding <= Fetcher.HugeParts
            || !MakeRoomAhead(size, asked: false)
            || huge.Take(region, first, _streams[stream].Direction) is not (>= 0 and int slot)
        )
            return 0;
        int got = fetcher.StartHuge(region, first, slot, stream);
        counts.Prefetched += got;
        return got == size ? size : 0;
    }

    /// <summary>
    /// Asks for up to <paramref name="count"/> pages from <paramref name="first"/> on (or up to its end,
    /// <paramref name="fromEnd"/>), as far
    /// as they are remote and absent, in one extent, and there are slots. Returns how many. <paramref name="trial"/>:
    /// see <see cref="PageFetch.Trial"/>.
    /// </summary>
    private int StartWindow(
        Region region,
        long first,
        int count,
        int stream = -1,
        bool fromEnd = false,
        bool atOnce = false,
        int trial = 0,
        Arrival arrival = Arrival.Guessed
    )
    {
        Clip(region, ref first, ref count, fromEnd);
        count = Math.Min(count, channel.Capacity - channel.Outstanding - 1);
        if (count <= 0)
            return 0;
        if (!(trial > 0 ? ahead.HasRoomForTrial(count) : MakeRoomAhead(count, arrival == Arrival.Announced)))
            return 0;
        MakeRoom(count, insists: arrival == Arrival.Announced);
        if (cache.Room < 4)
            return 0;
        int fetch = fetcher.StartRun(region, first, count, fromEnd ? first + count - 1 : first);
        if (fetch < 0)
            return 0;
        ref PageFetch f = ref fetches[fetch];
        f.Stream = stream;
        f.AtOnce = atOnce;
        f.Arrival = arrival;
        f.Ahead = true;
        f.Trial = trial;
        f.Evictions = counts.Evictions;
        ahead.Add(fetch);
        counts.Prefetched += f.Count;
        return f.Count;
    }

    /// <summary>
    /// An eviction takes one run, which is a single page where use is scattered. A guess makes do with that.
    /// </summary>
    private void MakeRoom(int count, bool insists)
    {
        int wanted = Math.Max(count + 2, 4);
        bool lacks = cache.Room < wanted;
        while (lacks && evictor.EvictSome(count) > 0)
            lacks = insists && cache.Room + evictor.UnderWay < wanted;
    }

    private bool MakeRoomAhead(int count, bool asked)
    {
        while (!ahead.HasRoom(count, asked))
            if (!fetcher.DropOneAhead(staleOnly: true))
                return false;
        return true;
    }

    private static void Clip(Region region, ref long first, ref int count, bool fromEnd)
    {
        long from = fromEnd ? Math.Min(first + count, region.Pages) - 1 : first;
        count = FetchableRun(region, from, fromEnd ? -1 : 1, count);
        first = fromEnd ? from - count + 1 : from;
    }

    /// <summary>How many pages of one extent can be fetched from a page on, itself included.</summary>
    private static int FetchableRun(Region region, long from, int step, int most)
    {
        int count = 0;
        for (long page = from; count < most && page >= 0 && page < region.Pages; page += step, count++)
            if (!region.IsFetchable(page) || Layout.ExtentOfPage(page) != Layout.ExtentOfPage(from))
                break;
        return count;
    }

    /// <summary>
    /// A fetch of a page that a thread waits for, and of those around it which are likely to be used soon. They take
    /// only what is free. False: as <see cref="Fetcher.StartDemand"/>.
    /// </summary>
    private bool StartBlock(Region region, long page, nint touched, int stream, long nowNs)
    {
        long number = region.AddressOf(page) >> Layout.PageShift;
        int order = _neighbours.OrderOf(number, out int trial);
        long first = page - (number & ((1 << order) - 1)),
            end = first + (1 << order);
        PageUse use = options.WindowPages > 0 ? UseOf(touched) : new(number);
        (first, end) = (Math.Min(first, page - use.Before), Math.Max(end, page + use.After + 1));
        if (end - first == 1 || !StartTogether(region, page, first, end, stream, nowNs))
        {
            if (!fetcher.StartDemand(region, page, local: false, touches: true, nowNs))
                return false;
        }

        if (_successors is not null)
            StartSuccessors(_successors, region, use);
        // Within a block the neighbours serve.
        if (_strides.Follows(number))
            StartStride(region, page, Math.Abs(_strides.Stride) > 1 << order ? _strides.Window : 0);
        if (trial >= 0)
            StartTrial(region, page + ((number >> trial ^ 1) << trial) - number, trial);
        return true;
    }

    private bool StartTogether(Region region, long page, long first, long end, int stream, long nowNs)
    {
        long from = page + 1 - FetchableRun(region, page, -1, (int)(page - first + 1)),
            to = page + FetchableRun(region, page, 1, (int)(end - page));
        int count = (int)(to - from);
        if (
            count == 1
            || cache.Room < count + 2
            || channel.Capacity - channel.Outstanding <= count
            || fetches.Unused <= FetchTable.ForTouches
        )
            return false;
        int fetch = fetcher.StartRun(region, from, count, page, touched: true);
        if (fetch < 0)
            return false;
        ref PageFetch f = ref fetches[fetch];
        fetcher.Want(fetch, page, touches: true, nowNs);
        counts.Prefetched += f.Count - 1;
        if (stream >= 0)
            (_streams[stream].First, _streams[stream].Last) = (f.First, f.First + f.Count - 1);
        return true;
    }

    /// <summary>Fetches and maps the blocks that missed after this one before.</summary>
    private void StartSuccessors(SuccessorTable successors, Region region, PageUse use)
    {
        int left = successors.Missed(use);
        long start = region.Address >> Layout.PageShift,
            expected = 0;
        for (int looked = 0; looked < SuccessorsMax && expected == 0; looked++)
        {
            long last = use.Page;
            use = successors.After(last);
            long page = use.Page - start;
            if (use.Page == last || (ulong)page >= (ulong)region.Pages)
                break;
            if (!region.IsFetchable(page))
                continue;
            int before = FetchableRun(region, page, -1, use.Before + 1) - 1;
            if (
                left-- == 0
                || !successors.IsTrusted(last)
                || StartWindow(region, page - before, before + 1 + use.After, atOnce: true) == 0
            )
                expected = use.Page;
        }

        successors.Expect(expected);
    }

    /// <summary>Fetches and maps the next pages of the stride that a page is in.</summary>
    private void StartStride(Region region, long page, int most)
    {
        int fetched = 0;
        page += _strides.Stride;
        for (
            int looked = 0;
            looked < SlotPool.Run && (ulong)page < (ulong)region.Pages;
            looked++, page += _strides.Stride
        )
        {
            if (!region.IsFetchable(page))
                continue;
            if (fetched == most || StartWindow(region, page, 1, atOnce: true) == 0)
                break;
            fetched++;
        }

        _strides.Fetched(fetched, region.AddressOf(page) >> Layout.PageShift);
    }

    /// <summary>Fetches a block and leaves it unmapped, so that its first use is seen.</summary>
    private void StartTrial(Region region, long first, int order)
    {
        if (first < 0 || first >= region.Pages)
            return;
        StartWindow(region, first, 1 << order, trial: order + 1);
    }

    private void JudgeTrial(ref PageFetch f, bool used)
    {
        _neighbours.Judge(f.Region!.AddressOf(f.First) >> Layout.PageShift, f.Trial - 1, used);
        ahead.EndTrial(ref f);
    }
}
