using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Simulation.Recovery;

/// <summary>A defect that is planted to show that the checks notice.</summary>
internal enum UpkeepDefect
{
    None,

    /// <summary>Silos never check their files.</summary>
    NoChecks,

    /// <summary>Silos report repairs that they have not made.</summary>
    FalseRepairs,

    /// <summary>A stopping silo takes no snapshot.</summary>
    NoLastSnapshot,
}

/// <summary>Plants a defect between a silo's upkeep and the council.</summary>
internal sealed class DefectiveUpkeep(ICouncil council, UpkeepDefect defect, Func<SiloLife> self) : ICouncil
{
    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        CouncilAnswer answer = await council.AskAsync(request, cancellation);
        if (answer is not UpkeepAnswer duty)
            return answer;
        if (defect == UpkeepDefect.FalseRepairs && duty.Repair is [var first, ..])
            await council.AskAsync(
                new CommandRequest(default, new ReportSnapshotCopies(first.Snapshot, self(), [first.Shard], "")),
                cancellation
            );
        return defect == UpkeepDefect.NoChecks ? duty with { Holdings = [] } : duty;
    }
}
