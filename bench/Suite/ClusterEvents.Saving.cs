using System.Diagnostics;
using Rum.Core.Council;

namespace Rum.Bench;

/// <content>A snapshot of what there is.</content>
internal sealed partial class ClusterEvents
{
    /// <summary>Makes one and waits until every silo has its part on its disk.</summary>
    public async Task<SnapshotInfo> SaveAsync(string name = Name)
    {
        await DecideAsync(_council, default, new BeginSnapshot(name, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(LookEvery))
        {
            SnapshotInfo last = ((SnapshotsAnswer)await _council.AskAsync(new ListSnapshots(), default)).Snapshots[^1];
            if (last.State == SnapshotState.Complete)
                return last;
            if (last.State == SnapshotState.Failed || waited.Elapsed > Patience)
                throw new BenchException($"no snapshot was made: {last.Reason}");
        }
    }
}
