namespace Rum.Core.Council;

// What programs and silos report about their use of memory. It never enters the log. A program's status goes to its
// session's grain, or to the leader where there is none.

/// <summary>Who runs a session, as the program states it. It has no command line, which may hold secrets.</summary>
internal sealed record ProgramIdentity(string Host, string User, string Label)
{
    /// <summary>The most characters in each text.</summary>
    public const int LengthMax = 64;

    public static readonly string ExpectedLabel = $"at most {LengthMax} printable characters";

    public static bool IsValid(string text) => text.Length <= LengthMax && UserText.Printable(text) == text;

    /// <summary>Makes a text valid that the user did not choose for RUM, such as a host's name.</summary>
    public static string Fit(string text) => UserText.Printable(text[..Math.Min(text.Length, LengthMax)]);
}

/// <summary>A program's totals since its session began.</summary>
/// <param name="WaitedNs">The sum of the times of all faults, over all threads.</param>
/// <param name="FaultsWithHalfMore">An estimate of the faults with 1.5 times the local memory.</param>
/// <param name="FaultsWithTwice">The same with twice the local memory.</param>
internal readonly record struct ProgramTotals(
    long UptimeMs,
    long Faults,
    long WaitedNs,
    long FaultsWithHalfMore,
    long FaultsWithTwice,
    long BytesRead,
    long BytesWritten
);

/// <summary>What a program sends with a heartbeat. The latencies are of its latest interval with faults.</summary>
internal sealed record ProgramStatus(
    ProgramIdentity Identity,
    string Transport,
    ProgramTotals Totals,
    long LocalBytes,
    long LocalLimitBytes,
    long FaultsWaiting,
    long FaultP50Ns,
    long FaultP99Ns
);

/// <summary>Delivers a program's status before its first heartbeat. Answered by a plain answer.</summary>
internal sealed record NoteProgram(SessionId Session, ProgramStatus Status) : CouncilRequest;

/// <summary>The bytes that a silo stores of its largest sparse segments. Answered by a plain answer.</summary>
internal sealed record NoteSparse(Incarnation Silo, IReadOnlyList<(SegmentId Segment, long Bytes)> Segments)
    : CouncilRequest
{
    public const int SegmentsMax = 200;
}

/// <summary>A map's partition. The gets are those of all the map's partitions on the silo.</summary>
internal readonly record struct PartitionCounts(SegmentId Segment, long Entries, long Hits, long Misses);

/// <summary>The figures of map partitions that are open on a silo. Answered by a plain answer.</summary>
internal sealed record NoteMaps(Incarnation Silo, IReadOnlyList<PartitionCounts> Partitions) : CouncilRequest
{
    public const int PartitionsMax = 100;
    public const long RepeatMs = 15_000;
}

/// <summary>Asks who holds the memory, largest first. Answered by <see cref="UsageAnswer"/>.</summary>
/// <param name="Rows">The length of each list, at most <see cref="RowsMax"/>.</param>
/// <param name="WithNames">False: names of data, hosts, users and labels are neither shown nor searched.</param>
internal sealed record GetUsage(int Rows, bool WithNames) : CouncilRequest
{
    public const int RowsMax = 1000;
    public const int SearchLengthMax = 255;

    /// <summary>Lists only programs and data that match this text.</summary>
    public string Search { get; init; } = "";

    /// <summary>The program to show in detail; 0, or one that has ended: the one that waits most.</summary>
    public SessionId Program { get; init; }

    /// <summary>If set, programs are listed in the order of their numbers, after this one.</summary>
    public SessionId? After { get; init; }
}

/// <summary>The JSON document of /rum/api/usage, to which later versions can add fields.</summary>
internal sealed record UsageAnswer(ulong Decree, ulong ViewDecree, byte[] Json)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
