namespace Rum.Pager.Paging;

/// <summary>
/// Runs of faults, front to back or back to front, each with the size of the windows that are fetched ahead of it.
/// </summary>
internal sealed class StreamTable
{
    private const int Count = 8;
    private const int FirstWindow = 8;

    // So many faults in a row, each beside what came with the one before, are a run: neighbours serve what is shorter.
    private const int StepsOfRun = 3;

    // A run that is known may leave out some pages.
    private const int StepMax = 16;

    private readonly Stream[] _streams = new Stream[Count];
    private int _next;

    /// <summary>
    /// Windows have at most <paramref name="most"/> pages. Smaller ones than the first bring no more than neighbours
    /// do, and cost a fault each: then there are none.
    /// </summary>
    internal StreamTable(int most) => Window = most < FirstWindow ? 0 : most;

    /// <summary>The largest window; 0: none are fetched.</summary>
    internal int Window { get; }

    internal ref Stream this[int stream] => ref _streams[stream];

    /// <summary>The run that a fault goes on with, or begins; remembers it. Cheap: eight compares.</summary>
    internal int Of(Region region, long page)
    {
        for (int s = 0; s < Count; s++)
        {
            ref Stream known = ref _streams[s];
            if (known.Region != region)
                continue;
            long step = page > known.Last ? page - known.Last : Math.Min(page - known.First, 0);
            if (step is < -1 or > StepMax or 0)
                continue;
            int direction = step > 0 ? 1 : -1;
            bool straight = step is 1 or -1 || known.Window > 0;
            if (!straight)
                continue;
            known.Steps = known.Direction == direction ? known.Steps + 1 : 1;
            known.Window = known.Steps < StepsOfRun ? 0 : Math.Min(Math.Max(known.Window * 2, FirstWindow), Window);
            known.Direction = direction;
            known.First = known.Last = page;
            return s;
        }

        int taken = _next;
        _next = (taken + 1) % Count;
        _streams[taken] = new Stream
        {
            Region = region,
            First = page,
            Last = page,
        };
        return taken;
    }

    /// <summary>So many pages from <paramref name="first"/> on came with the last fault of a run.</summary>
    internal void Extend(Region region, long page, long first, int count)
    {
        foreach (ref Stream stream in _streams.AsSpan())
            if (stream.Region == region && stream.First == page && stream.Last == page)
                (stream.First, stream.Last) = (first, first + count - 1);
    }

    /// <summary>A region is gone.</summary>
    internal void Forget(Region region)
    {
        foreach (ref Stream stream in _streams.AsSpan())
            if (stream.Region == region)
                stream = default;
    }

    /// <summary>A run of faults front to back (+1) or back to front (-1).</summary>
    internal struct Stream
    {
        internal Region? Region;

        // The last fault's page, and those that came with it.
        internal long First;
        internal long Last;
        internal int Direction;
        internal int Steps;
        internal int Window;

        // Pages of all its windows.
        internal long Fetched;
    }
}
