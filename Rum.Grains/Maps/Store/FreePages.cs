using Rum.Core;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// The unused pages of a segment. The lowest are allocated first, which keeps the end free for shrinking. It is not
/// stored, so that a crash can leak none: a new writer derives it from the buckets.
/// </summary>
internal sealed class FreePages(int pages)
{
    private static readonly bool[] s_free = new bool[MapLimits.ValueBytesMax / Layout.PageSize];

    private bool[] _used = new bool[pages];

    // No page below it is free.
    private int _lowest;

    public int Used { get; private set; }

    /// <summary>All pages from this one on are free.</summary>
    public int End => _used.AsSpan().LastIndexOf(true) + 1;

    /// <summary>Marks pages as used.</summary>
    /// <exception cref="MapFailure">They are in use already, or exceed the segment.</exception>
    public void Claim(PageRun run)
    {
        if (run.First < 0 || run.First > _used.Length - run.Count || SpanOf(run).Contains(true))
            throw SplitLog.NotAMap();
        SpanOf(run).Fill(true);
        Used += run.Count;
    }

    /// <summary>The first page of each piece; null unless all fit below the page <paramref name="end"/>.</summary>
    public int[]? TryTake(ValueShape shape, int end)
    {
        _lowest = _used.AsSpan(_lowest).IndexOf(false) is >= 0 and int skipped ? _lowest + skipped : _used.Length;
        int[] pieces = new int[shape.Pieces];
        for (int piece = 0, from = Math.Min(_lowest, end); piece < pieces.Length; from += shape.PagesOf(piece++))
        {
            int found = _used.AsSpan(from..end).IndexOf(s_free.AsSpan(0, shape.PagesOf(piece)));
            if (found < 0)
                return null;
            pieces[piece] = from += found;
        }
        for (int piece = 0; piece < pieces.Length; piece++)
            Claim(new PageRun(pieces[piece], shape.PagesOf(piece)));
        return pieces;
    }

    public void Add(PageRun run)
    {
        SpanOf(run).Clear();
        Used -= run.Count;
        _lowest = Math.Min(_lowest, run.First);
    }

    public void Resize(int count)
    {
        Invariant.Check(count >= End);
        Array.Resize(ref _used, count);
        _lowest = Math.Min(_lowest, count);
    }

    private Span<bool> SpanOf(PageRun run) => _used.AsSpan(run.First, run.Count);
}
