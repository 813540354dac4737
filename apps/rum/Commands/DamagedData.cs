using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cli.Commands;

/// <summary>Finds what the commands with <c>--damaged</c> may change: only what has lost pages for good.</summary>
internal sealed class DamagedData(CommandCouncil council)
{
    /// <summary>
    /// The named segments that have lost pages, and that no snapshot on the silos can bring back. The others are
    /// left alone, because their snapshot may be newer than any backup.
    /// </summary>
    public async Task<List<SegmentInfo>> FindNamedAsync()
    {
        RecoveryStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status.Details.Recovery
            ?? throw new CommandFailedException(ExitCode.Failed, "--damaged needs an operator key");
        LossState[] recoverable = [.. Enum.GetValues<LossState>().Except([LossState.NoSnapshot, LossState.Unreadable])];
        HashSet<SegmentId> kept = [.. from it in status.Lost where recoverable.Contains(it.State) select it.Id];
        if (kept.Count < recoverable.Sum(state => status.Counts[(int)state]))
            throw new CommandFailedException(
                ExitCode.Failed,
                "many segments can still return from a snapshot. Nothing was changed. "
                    + $"Recover them first; see {Advice.Status}"
            );
        // The status lists only the first segments of each state.
        HashSet<SegmentId>? listed =
            status.Lost.Count == status.Counts.Sum() ? [.. status.Lost.Select(static it => it.Id)] : null;
        return await FindAsync(it =>
            it.Key != UInt128.Zero
            && it.Owner.Value == 0
            && !it.Flags.HasFlag(VersionFlags.Superseded)
            && !kept.Contains(it.Id)
            && listed?.Contains(it.Id) != false
        );
    }

    /// <summary>The sessions whose anonymous memory has lost pages.</summary>
    public async Task<SessionId[]> FindSessionsAsync() =>
        [.. (await FindAsync(static it => it.Key == UInt128.Zero)).Select(static it => it.Owner).Distinct()];

    private async Task<List<SegmentInfo>> FindAsync(Func<SegmentInfo, bool> isCandidate)
    {
        List<SegmentInfo> damaged = [];
        List<SegmentInfo> all = await SegmentCommands.ListAsync(council);
        foreach (SegmentInfo segment in all.Where(isCandidate))
        {
            // Lost extents are listed under silo 0.
            SegmentAnswer? shown = await council.FindAsync<SegmentAnswer>(new ShowSegment(default, segment.Id));
            if (shown?.Details?.Places.Any(static place => place.Silo.Value == 0) == true)
                damaged.Add(segment);
        }
        return damaged;
    }
}
