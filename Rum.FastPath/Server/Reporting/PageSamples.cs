namespace Rum.FastPath.Server;

/// <summary>
/// Which sessions use which segments: of the pages that programs ask for and write one in <see cref="Every"/> is noted,
/// and the newest <see cref="Kept"/> notes stay. The server's thread adds, any thread looks; a note that is replaced at
/// that moment may be of two halves.
/// </summary>
internal sealed class PageSamples
{
    /// <summary>How many pages one note stands for.</summary>
    public const int Every = 64;

    /// <summary>How many notes there are at most, a power of two.</summary>
    public const int Kept = 4096;

    // Empty notes at each end: the arrays of all engines lie side by side in the large object heap.
    private const int Padding = 6;

    private readonly (long AtNs, ulong Session, ulong Segment)[] _notes = new (long, ulong, ulong)[
        Kept + (2 * Padding)
    ];
    private readonly PageSamples[]? _parts;
    private int _next,
        _left = Every;

    /// <summary>Makes one without notes.</summary>
    public PageSamples() { }

    /// <summary>Makes one that sums those of several engines.</summary>
    internal PageSamples(IEnumerable<PageSamples> parts) => _parts = [.. parts];

    /// <summary>
    /// Pages a second by session and segment in the last <paramref name="windowNs"/>, or for as long as the notes reach
    /// back; the most first.
    /// </summary>
    public IReadOnlyList<(ulong Session, ulong Segment, double Rate)> Rates(long nowNs, long windowNs)
    {
        if (_parts is not null)
            return
            [
                .. from one in _parts.SelectMany(part => part.Rates(nowNs, windowNs))
                group one.Rate by (one.Session, one.Segment) into use
                let rate = use.Sum()
                orderby rate descending
                select (use.Key.Session, use.Key.Segment, rate),
            ];
        (long AtNs, ulong Session, ulong Segment)[] notes =
        [
            .. _notes.Where(note => note.AtNs > 0 && note.AtNs > nowNs - windowNs && note.AtNs <= nowNs),
        ];
        if (notes.Length == 0)
            return [];
        double seconds =
            Math.Max(1, notes.Length < Kept ? windowNs : nowNs - notes.Min(static note => note.AtNs)) / 1e9;
        return
        [
            .. notes
                .GroupBy(static note => (note.Session, note.Segment))
                .Select(group => (group.Key.Session, group.Key.Segment, group.Count() * Every / seconds))
                .OrderByDescending(static one => one.Item3),
        ];
    }

    /// <summary>Counts pages of one request.</summary>
    internal void Add(long nowNs, ulong session, ulong segment, int pages)
    {
        for (_left -= pages; _left <= 0; _left += Every)
        {
            _notes[Padding + _next] = (nowNs, session, segment);
            _next = (_next + 1) & (Kept - 1);
        }
    }
}
