using System.Globalization;
using Rum.Core;

namespace Rum.Pager.Jobs;

/// <summary>What a job has needed so far, and the memory limits to ask for. Sizes are bytes.</summary>
/// <param name="PeakBytes">Local and remote memory together.</param>
/// <param name="WaitedNs">Summed over the job's threads.</param>
/// <param name="HalvingLimitBytes">Null if no limit below the other one would halve the waiting.</param>
/// <param name="FittingLimitBytes">The limit that needs no paging.</param>
internal sealed record JobSummary(
    long PeakBytes,
    long PeakRemoteBytes,
    long PeakUnpageableBytes,
    long WaitedNs,
    long ElapsedNs,
    long? HalvingLimitBytes,
    long FittingLimitBytes
)
{
    /// <summary>A sentence without its subject, such as "ask for 436M to need no paging (...)."</summary>
    internal string Advice =>
        $"ask for {(HalvingLimitBytes is { } halving ? $"{halving >> 20}M to halve the waiting, or " : "")}"
        + $"{FittingLimitBytes >> 20}M to need no paging (--mem, MemoryMax).";

    /// <summary>The last lines of <c>rum run --stats</c>.</summary>
    internal string Lines =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"Peak memory: {ByteText.Format(PeakBytes)} in total, {ByteText.Format(PeakRemoteBytes)} remote, "
                + $"{ByteText.Format(PeakUnpageableBytes)} unpageable.\n"
                + $"The job ran for {ElapsedNs / 1e9:F1} s, and its threads waited {WaitedNs / 1e9:F1} s for pages.\n"
                + $"Next time, {Advice}"
        );
}
