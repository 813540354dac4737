using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Snapshots;

/// <summary>What a restore asks of the council: its commands, its progress reports and its commit.</summary>
internal sealed class RestoreSession(ICouncil council, Action<string> notice)
{
    public const int LeaseMs = CouncilMachine.DefaultLeaseMs;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(2);

    private readonly LeasedSession _session = new(council.AskAsync, LeaseMs);
    private bool _waited;

    public SessionId Id => _session.Id;

    public CancellationToken Ended => _session.Ended;

    public async Task OpenAsync(CancellationToken stop) =>
        Check(await _session.OpenAsync("rum snapshot restore", "", default, stop));

    /// <summary>Frees whatever has not been committed.</summary>
    public Task CloseAsync() => _session.CloseAsync();

    /// <summary>Reports progress until the end of the session cancels it.</summary>
    public async Task ReportAsync(Func<byte> percent)
    {
        for ((byte told, uint counter) = (0, 0); ; await Task.Delay(ReportEvery, Ended))
        {
            if (percent() == told)
                continue;
            // A slot of its own: other commands are under way.
            var id = new RequestId(Id, 1, ++counter);
            await _session.TryAskAsync(new CommandRequest(id, new ReportRestore(Id, told = percent())), Ended);
        }
    }

    /// <summary>
    /// Publishes the restored segments, of which <paramref name="witness"/> is one, if there are any.
    /// </summary>
    public async Task CommitAsync(SegmentId? witness)
    {
        CommandRequest commit = _session.RequestFor(new CommitRestore(Id));
        (CouncilAnswer? answer, string why) = await CouncilOutage.AskAsync(TryCommitAsync, notice, default);
        if (answer is null)
            throw new CouncilUnreachableException(
                $"{why}. The council may have committed the restore: either all segments are there or none. "
                    + "rum segment list shows which"
            );
        Check(LeasedSession.ResultOf(answer));

        async Task<(CouncilAnswer?, string)> TryCommitAsync()
        {
            // The same request again is decided once.
            var decided = await TryAskAsync(commit);
            if (decided.Answer is not CommandAnswer { Result.Error: RumError.SessionExpired } || witness is null)
                return decided;
            // It expired before or after the commit. Only committed segments outlive the session.
            var shown = await TryAskAsync(new ShowSegment(default, witness.Value));
            return shown.Answer is null or { Error: RumError.None } ? shown : decided;
        }
    }

    public async Task<ClusterView?> ViewAsync(ulong newerThan, CancellationToken stop) =>
        (await council.AskAsync(new GetView(newerThan), stop) as ViewAnswer)?.View;

    public async Task<Result> DecideAsync(Command command, CancellationToken stop) =>
        Check(await AskAsync(command, stop));

    /// <summary>
    /// Has a command decided, and repeats it while it must wait: silos may still be dropping freed memory, and a
    /// restore that was killed counts as running until its lease expires.
    /// </summary>
    public async Task<Result> AskAsync(Command command, CancellationToken stop)
    {
        long end = Environment.TickCount64 + (long)Patience.TotalMilliseconds;
        while (true)
        {
            Result result = LeasedSession.ResultOf(await council.AskAsync(_session.RequestFor(command), stop));
            // Capacity that is really missing is waited for no longer than dropping takes.
            if (result.Error == RumError.OutOfMemory)
                end = Math.Min(end, Environment.TickCount64 + 3000);
            if (result.Error is not (RumError.Pending or RumError.OutOfMemory) || Environment.TickCount64 >= end)
                return result;
            if (result.Error == RumError.Pending && !_waited)
            {
                _waited = true;
                notice($"waiting: {result.Message}");
            }
            await Task.Delay(50, stop);
        }
    }

    /// <summary>
    /// Waits for a running recovery, and with <paramref name="planned"/> for one that is about to run.
    /// </summary>
    public async Task AwaitRecoveryAsync(bool planned, CancellationToken stop)
    {
        for (int round = 0; ; round++)
        {
            RecoveryStatus? recovery = (await council.AskAsync(new Describe(), stop) as StatusAnswer)
                ?.Status
                .Details
                .Recovery;
            if (recovery is null || !(planned ? recovery.IsRunning : recovery.Percent >= 0))
                return;
            if (round % 20 == 0)
                notice($"waiting for the automatic recovery, {Math.Max(0, recovery.Percent)}% done");
            await Task.Delay(100, stop);
        }
    }

    // Null and why: it may still be decided. A council that cannot write may have written it all the same.
    private async Task<(CouncilAnswer? Answer, string Why)> TryAskAsync(CouncilRequest request)
    {
        CouncilAnswer answer = await _session.TryAskAsync(request, CancellationToken.None);
        return answer.Error == RumError.Unavailable ? (null, answer.Message) : (answer, "");
    }

    private static Result Check(Result result) =>
        result.Error == RumError.None ? result : throw new CouncilRefusedException(result.Error, result.Message);
}
