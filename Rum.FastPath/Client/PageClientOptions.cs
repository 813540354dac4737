using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Client;

/// <summary>Limits and times of a <see cref="PageClient"/>.</summary>
internal sealed record PageClientOptions
{
    /// <summary>Requests that may be outstanding.</summary>
    public int Requests { get; init; } = 512;

    /// <summary>Half-received pages at once; more are dropped and asked for again.</summary>
    public int AssembliesMax { get; init; } = 256;

    /// <summary>Pages outstanding at a silo before its first answer says how many it allows.</summary>
    public int InitialCredits { get; init; } = 64;

    /// <summary>
    /// The shortest time before a resend over a lossy driver, nanoseconds. Above a scheduler slice's tail, or a busy
    /// machine resends for nothing.
    /// </summary>
    public long ResendNsMin { get; init; } = 5_000_000;

    /// <summary>
    /// The shortest time before a request is sent once more on suspicion over a lossy driver, nanoseconds: when the
    /// measured round trip and four of its variations have passed. That is no time-out and backs nothing off; a request
    /// that is merely late costs an answer too many.
    /// </summary>
    public long ProbeNsMin { get; init; } = 50_000;

    /// <summary><see cref="ResendNsMin"/> where frames aren't lost while the peer lives.</summary>
    public long ReliableResendNsMin { get; init; } = 200_000_000;

    /// <summary>
    /// The longest time before a resend, whatever the back-off, unless twice the path's shortest round trip is longer;
    /// nanoseconds.
    /// </summary>
    public long ResendNsMax { get; init; } = 1_000_000_000;

    /// <summary>
    /// How long a request rests that no silo can take now (no route, a silo behind its view) before it is tried again;
    /// nanoseconds.
    /// </summary>
    public long ParkNs { get; init; } = 10_000_000;

    /// <summary>
    /// How long a read waits for one replica before another is asked, doubled each time; nanoseconds.
    /// </summary>
    public long ReadElsewhereNs { get; init; } = 10_000_000;

    /// <summary>How long a silo that let a read wait so long without a word isn't asked first; nanoseconds.</summary>
    public long AvoidNs { get; init; } = 250_000_000;

    /// <summary>
    /// The clock of <see cref="PageClient.Poll"/>, for the moments between two polls; null:
    /// <see cref="MonotonicClock"/>.
    /// </summary>
    public Func<long>? ClockNs { get; init; }

    /// <summary>What that clock says.</summary>
    internal long NowNs => ClockNs is null ? MonotonicClock.NowNs : ClockNs();

    /// <summary>Whether pages are read out of the memory of a silo of this host, where it offers that.</summary>
    public bool DirectReads { get; init; } = true;

    /// <summary>
    /// What silos say of pages that a former writer may have left different is put together so many entries at a time,
    /// at least 32,768; where there are more, by parts of the segment.
    /// </summary>
    public int LevelEntriesMax { get; init; } = LevelPlan.EntriesMax;

    /// <summary>
    /// After so many time-outs in a row without a word from a silo its frames go through another one, and each further
    /// time-out takes the next; 0: never. One bad link then costs time, where writes would wait for an operator.
    /// </summary>
    public int RelayAfter { get; init; } = 3;

    /// <summary>
    /// Clients of one session need different numbers, or a relay returns the replies of all to one of them. Those that
    /// share a <see cref="WriteSequence"/> are numbered from this one on.
    /// </summary>
    internal int FirstClientNumber { get; init; }

    /// <summary>How often a silo that is reached through another one is tried directly; nanoseconds.</summary>
    public long TryDirectNs { get; init; } = 250_000_000;

    /// <summary>
    /// Called, on the owner's thread, when it turns out that long frames get lost on the way to a silo or back, and
    /// short ones don't. Must be quick.
    /// </summary>
    public Action<Incarnation>? WayIsNarrow { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public TakeOverDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }

    /// <summary>
    /// Called, on the owner's thread, when a silo's answer, its timeouts or a missing route suggest that the view is
    /// out of date. Must be quick. See also <see cref="PageClient.StaleViewReports"/>.
    /// </summary>
    public Action? ViewIsStale { get; init; }

    /// <summary>Whether writes have several pages once a silo's replies show that it accepts that.</summary>
    internal bool LearnsWritePages { get; init; }
}
