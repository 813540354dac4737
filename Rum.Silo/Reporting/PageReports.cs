namespace Rum.Silo.Reporting;

// What the page /rum reads, from /rum/api. Field names are part of the interface: add, never rename.

/// <summary>
/// What one silo knows by itself, as /rum/api/local prints it; other silos ask for it to show the whole cluster.
/// </summary>
/// <param name="Silo">Its name.</param>
/// <param name="AtMs">When, by its clock, in milliseconds since 1970: rates are differences of counters by differences
/// of this.</param>
/// <param name="Leads">Whether it leads the council; only then are there events.</param>
/// <param name="Counters">As in /stats.</param>
/// <param name="Service">How long it took to answer page requests.</param>
/// <param name="Events">What the council decided and noticed lately, oldest first.</param>
internal sealed record LocalReport(
    string Silo,
    long AtMs,
    bool Leads,
    IReadOnlyDictionary<string, long> Counters,
    IReadOnlyList<TimesReport> Service,
    IReadOnlyList<EventReport> Events
)
{
    /// <summary>Which sessions use which segments here, those with the most pages a second first.</summary>
    public IReadOnlyList<UseReport> Uses { get; init; } = [];

    /// <summary>Of its program; empty where that is older than this field.</summary>
    public string Version { get; init; } = "";

    /// <summary>As in <see cref="SiloReport"/>.</summary>
    public string? Security { get; init; }
}

/// <summary>
/// Pages a second that a session reads and writes of a segment on one silo, from samples. What programs read out of the
/// silo's memory by themselves isn't in them.
/// </summary>
internal sealed record UseReport(ulong Session, ulong Segment, double PagesPerSecond);

/// <summary>How many times lay from <paramref name="FromNs"/> to below <paramref name="ToNs"/>.</summary>
internal sealed record TimesReport(long FromNs, long ToNs, long Count);

/// <summary>Something that was decided (then with its decree) or noticed.</summary>
internal sealed record EventReport(ulong Number, long AtMs, ulong Decree, string Kind, string Text);

/// <summary>The cluster now, as /rum/api/overview prints it.</summary>
/// <param name="Here">The silo that answered.</param>
/// <param name="AtMs">When, by its clock.</param>
/// <param name="ViewDecree">The decree of the newest view: ask for the ring again when it has changed.</param>
/// <param name="Cluster">As in /status.</param>
/// <param name="Live">What each silo says, by id.</param>
/// <param name="Events">The council's, oldest first.</param>
/// <param name="EventsMissing">Why there are none, empty when there could be.</param>
internal sealed record OverviewReport(
    string Here,
    long AtMs,
    ulong ViewDecree,
    ClusterReport Cluster,
    IReadOnlyList<LiveReport> Live,
    IReadOnlyList<EventReport> Events,
    string EventsMissing
)
{
    /// <summary>What somebody should do something about, in words.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>What a power cut would cost now, and which segments went back to a snapshot lately.</summary>
    public IReadOnlyList<string> SnapshotNotes { get; init; } = [];
}

/// <summary>What a silo says of itself now; <paramref name="Missing"/> tells why it says nothing.</summary>
internal sealed record LiveReport(
    int Silo,
    string Missing,
    long AtMs,
    long Pages,
    long ResidentBytes,
    long PagesRead,
    long PagesWritten,
    IReadOnlyList<TimesReport> Service
);

/// <summary>
/// The ring, as /rum/api/ring prints it: for each shard the silo of its lead replica, 0 for none yet, -1 for a lost
/// one.
/// </summary>
internal sealed record RingReport(ulong Decree, int RingShards, IReadOnlyList<int> Shards);

/// <summary>
/// Segments that fit a search, as /rum/api/segments prints them; <paramref name="More"/>: there are others.
/// </summary>
internal sealed record SegmentPageReport(string Search, bool More, IReadOnlyList<SegmentReport> Segments);

/// <summary>Sessions that fit a search, as /rum/api/sessions prints them.</summary>
internal sealed record SessionPageReport(string Search, bool More, IReadOnlyList<SessionReport> Sessions);
