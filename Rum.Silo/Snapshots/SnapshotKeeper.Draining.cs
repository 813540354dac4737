using System.Globalization;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Snapshots;

/// <content>The snapshot that lets an emptied silo leave with its disk.</content>
public sealed partial class SnapshotKeeper
{
    private const string DrainPrefix = "drain-";

    // The silos for which the last one was requested, and when.
    private (Incarnation[] Silos, long Timestamp) _drain = ([], 0);

    // False if none is due.
    private async Task<bool> BeginForDrainAsync(IReadOnlyList<SnapshotInfo> all, CancellationToken stop)
    {
        if (all.Count == 0 || await council.AskAsync(new Describe(), stop) is not StatusAnswer answer)
            return false;
        Incarnation[] emptied =
        [
            .. from silo in answer.Status.Members
            where silo is { Member.State: MemberState.Draining, ShardsInUse: 0 }
            select silo.Member.Incarnation,
        ];
        bool triedLately = !emptied.Except(_drain.Silos).Any() && _time.GetElapsedTime(_drain.Timestamp) < IdlePause;
        if (emptied.Length == 0 || triedLately)
            return false;
        DateTimeOffset now = _time.GetUtcNow();
        string name = $"{DrainPrefix}{now.ToString(NameTime, CultureInfo.InvariantCulture)}-{all[^1].Id + 1}";
        Result begun = await DecideAsync(new BeginSnapshot(name, now.ToUnixTimeMilliseconds()), stop);
        _drain = (emptied, _time.GetTimestamp());
        if (begun.Error is not (RumError.None or RumError.Pending))
            Troubled(begun.Message);
        return true;
    }
}
