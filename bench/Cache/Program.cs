using System.Globalization;
using Rum.Cache.Bench;
using Rum.Core.Cache;

// How many page faults a program would have had with another cache, from traces that RUM_PAGE_TRACE recorded
// (docs/reference/benchmarks.md). usage: [--kib SIZE,...] TRACE...
int[]? sizes = args is ["--kib", var list, ..] ? [.. list.Split(',').Select(int.Parse)] : null;
string[] traces = sizes is null ? args : args[2..];
if (traces.Length == 0)
{
    Console.Error.WriteLine(
        "usage: [--kib SIZE,...] TRACE...\nRUM_PAGE_TRACE=trace RUM_CACHE=256K PROGRAM records one; "
            + "the caches are parts of the pages that it used, or have the sizes given."
    );
    return 2;
}

int[] parts = [25, 50];

// "rum" is the pager's eviction alone, to be compared with the columns before it; "prefetch" all of the pager.
Print("trace", "cache", ["fifo", "lru", "clock", "s3-fifo", "optimum", "rum", "prefetch", "fetched", "used %"]);
var rows = new List<(double ToOnline, double ToOptimum, double AllToOnline, double AllToOptimum, double Used)>();
foreach (string path in traces)
{
    List<PageUse> uses = PageTraceReader.CloseGaps(PageTraceReader.Read(File.ReadAllBytes(path)));
    // A process that used no remote memory.
    if (uses.Count == 0)
        continue;
    var places = new Dictionary<long, int>();
    int[] pages = [.. uses.Select(use => places.TryAdd(use.Page, places.Count) ? places.Count - 1 : places[use.Page])];
    foreach (int size in sizes?.Select(kib => kib / 4) ?? parts.Select(part => Math.Max(places.Count * part / 100, 16)))
    {
        long[] faults =
        [
            .. Policies(pages, places.Count, size).Select(policy => pages.LongCount(page => !policy.Use(page))),
        ];
        using ReplayedPager alone = Replay(uses, size, prefetch: false),
            whole = Replay(uses, size, prefetch: true);
        long[] figures = [.. faults, alone.Faults, whole.Faults, whole.Fetched, (long)whole.UsedPercent];
        Print(
            Path.GetFileName(path),
            $"{size} ({100.0 * size / places.Count:F0}%)",
            figures.Select(static figure => figure.ToString(CultureInfo.InvariantCulture))
        );
        double online = faults[..^1].Min(),
            optimum = faults[^1];
        rows.Add(
            (
                alone.Faults / online,
                alone.Faults / optimum,
                whole.Faults / online,
                whole.Faults / optimum,
                whole.UsedPercent
            )
        );
    }
}
if (rows.Count == 0)
    return 0;
Console.WriteLine(
    $"""
    eviction alone: {rows.Average(row =>
        row.ToOnline
    ):F2} times the faults of the best online policy (at worst {rows.Max(row => row.ToOnline):F2}), {rows.Average(row =>
        row.ToOptimum
    ):F2} times the optimum's
    with prefetch:  {rows.Average(row => row.AllToOnline):F2} (at worst {rows.Max(row =>
        row.AllToOnline
    ):F2}), {rows.Average(row => row.AllToOptimum):F2}; at least {rows.Min(row =>
        row.Used
    ):F0}% of what is fetched ahead is used
    """
);
return 0;

static void Print(string trace, string cache, IEnumerable<string> columns) =>
    Console.WriteLine($"{trace, -16} {cache, 12} {string.Join(' ', columns.Select(static one => one.PadLeft(9)))}");

static ReplayedPager Replay(List<PageUse> uses, int size, bool prefetch)
{
    var pager = new ReplayedPager(size, uses.Min(static use => use.Page), uses.Max(static use => use.Page), prefetch);
    foreach (PageUse use in uses)
        pager.Use(use);
    return pager;
}

// The optimum is the last.
static IEnumerable<ICachePolicy> Policies(int[] uses, int pages, int size) =>
    [
        new QueueCache(pages, size, usesMax: 0, probation: 0),
        new LruCache(pages, size),
        new QueueCache(pages, size, usesMax: 1, probation: 0),
        new QueueCache(pages, size, usesMax: 3, probation: 0.1),
        new Optimum(uses, pages, size),
    ];
