using System.Diagnostics;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The snapshot of a stopping silo. The council first pauses the writes that the stop would lose. Afterwards it is
/// asked again, because other silos may have begun to stop, or failed, in the meantime. Used once.
/// </summary>
internal sealed class LastSnapshot(ICouncil council, SnapshotKeeper keeper, Membership membership, SiloLife self)
{
    // Long enough to elect the successor of a leader that has just stopped.
    private static readonly TimeSpan ElectionPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    // Lets the other silos learn that everything is saved, so that they do not wait for an election when they stop.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(500);

    private readonly Stopwatch _unreachable = new();
    private int _attempts;
    private bool _made;

    /// <summary>False if the snapshot failed. Throws if the council stays unavailable.</summary>
    public async Task<bool> MakeAsync(CancellationToken patience)
    {
        for (; ; await Task.Delay(RetryPause, patience))
        {
            try
            {
                return await PauseAndSaveAsync(patience);
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                if (membership.Pause is { IsAllSaved: true })
                    return true;
                if (_unreachable.Elapsed > ElectionPatience)
                    throw;
                _unreachable.Start();
            }
        }
    }

    private async Task<bool> PauseAndSaveAsync(CancellationToken patience)
    {
        while (await PauseAsync(patience) is { } pause)
        {
            _unreachable.Reset();
            if (pause.IsAllSaved || (_made && pause.NeededSnapshot == 0))
            {
                if (pause.IsTotal && membership.Map!.View.Members.Count(IsRunning) > 1)
                    await Task.Delay(Linger, patience);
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

    // Null while any silo is older than 0.3, or if this one is no longer a member.
    private async Task<WritePauseAnswer?> PauseAsync(CancellationToken patience)
    {
        var begin = new CommandRequest(default, new BeginStop(self, MissingSilos.None));
        CouncilAnswer answer = await council.AskAsync(begin, patience);
        if (answer.Error == RumError.InvalidArgument || Expect<CommandAnswer>(answer).Result.Error != RumError.None)
            return null;
        membership.News();
        return Expect<WritePauseAnswer>(await council.AskAsync(new GetWritePause(ulong.MaxValue, 0), patience));
    }

    private async Task<Incarnation[]> RunningAsync(CancellationToken patience) =>
        [
            .. from silo in Expect<StatusAnswer>(await council.AskAsync(new Describe(), patience)).Status.Members
            where IsRunning(silo.Member)
            select silo.Member.Incarnation,
        ];

    private static bool IsRunning(Member silo) => silo.State is MemberState.Up or MemberState.Draining;

    private string NextName() =>
        $"{SnapshotKeeper.StopPrefix}{DateTimeOffset.UtcNow:yyyyMMdd-HHmmss}-{self.Silo.Value}"
        + (++_attempts > 1 ? $"-{_attempts}" : "");

    private static T Expect<T>(CouncilAnswer answer)
        where T : CouncilAnswer => answer as T ?? throw new CouncilRefusedException(answer.Error, answer.Message);
}
