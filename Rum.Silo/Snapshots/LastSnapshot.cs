using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The snapshot of a stopping silo. The council first pauses the writes that the stop would lose. Afterwards it is
/// asked again, because other silos may have begun to stop, or failed, in the meantime. Used once.
/// </summary>
internal sealed class LastSnapshot(
    ICouncil council,
    SnapshotKeeper keeper,
    Membership membership,
    SiloLife self,
    TimeProvider time
)
{
    // Long enough to elect the successor of a leader that has just stopped.
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    // Lets the other silos learn that everything is saved, so that they do not wait for an election when they stop.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(500);

    // Slower than any disk that is in order.
    private const long BytesPerSecondMin = 32 << 20;

    private long? _unreachableSince;
    private int _attempts;
    private bool _made;

    /// <summary>The time for a snapshot of which the fullest silo saves so many bytes.</summary>
    public static TimeSpan TimeFor(long bytes) =>
        TimeSpan.FromMinutes(10) + TimeSpan.FromSeconds(bytes / BytesPerSecondMin);

    public static TimeSpan TimeFor(ClusterStatus status) =>
        TimeFor(
            status
                .Members.Select(it =>
                    it.Charged + (status.Details.Silos.GetValueOrDefault(it.Member.Id)?.SparseBytes ?? 0)
                )
                .DefaultIfEmpty()
                .Max()
        );

    /// <summary>False if the snapshot failed. Throws if the council stays unavailable, or the time is over.</summary>
    public async Task<bool> MakeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeFor(0), time);
        CancellationToken patience = deadline.Token;
        bool sized = false;
        for (; ; await Task.Delay(RetryPause, time, patience))
        {
            try
            {
                if (!sized)
                    deadline.CancelAfter(TimeFor(await StatusAsync(patience)));
                sized = true;
                return await PauseAndSaveAsync(patience);
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                if (membership.Pause is { IsAllSaved: true })
                    return true;
                if (time.GetElapsedTime(_unreachableSince ??= time.GetTimestamp()) > ElectionPatience)
                    throw;
            }
        }
    }

    private async Task<bool> PauseAndSaveAsync(CancellationToken patience)
    {
        while (await PauseAsync(patience) is { } pause)
        {
            _unreachableSince = null;
            if (pause.IsAllSaved || (_made && pause.NeededSnapshot == 0))
            {
                if (pause.IsTotal && membership.Map!.View.Members.Count(IsRunning) > 1)
                    await Task.Delay(Linger, time, patience);
                return true;
            }
            Incarnation[] before = await RunningAsync(patience);
            _made = await keeper.MakeAsync(NextName(), pause.NeededSnapshot, patience);
            // A silo that exits fails the snapshot that it was saving. Other causes get one more attempt.
            if (!_made && _attempts > 1 && !before.Except(await RunningAsync(patience)).Any())
                return false;
        }
        return _made || await keeper.MakeAsync(NextName(), patience);
    }

    // Null if this silo is no longer a member.
    private async Task<WritePauseAnswer?> PauseAsync(CancellationToken patience)
    {
        if (await council.DecideAsync(new BeginStop(self, MissingSilos.None), patience) is not { Error: RumError.None })
            return null;
        membership.News();
        return Expect<WritePauseAnswer>(await council.AskAsync(new GetWritePause(ulong.MaxValue, 0), patience));
    }

    private async Task<Incarnation[]> RunningAsync(CancellationToken patience) =>
        [
            .. from silo in (await StatusAsync(patience)).Members
            where IsRunning(silo.Member)
            select silo.Member.Incarnation,
        ];

    private async Task<ClusterStatus> StatusAsync(CancellationToken patience) =>
        Expect<StatusAnswer>(await council.AskAsync(new Describe(), patience)).Status;

    private static bool IsRunning(Member silo) => silo.State is MemberState.Up or MemberState.Draining;

    private string NextName() =>
        $"{SnapshotKeeper.StopPrefix}{time.GetUtcNow():yyyyMMdd-HHmmss}-{self.Silo.Value}"
        + (++_attempts > 1 ? $"-{_attempts}" : "");

    private static T Expect<T>(CouncilAnswer answer)
        where T : CouncilAnswer => answer as T ?? throw new CouncilRefusedException(answer.Error, answer.Message);
}
