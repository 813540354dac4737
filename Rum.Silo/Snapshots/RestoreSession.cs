using System.Buffers.Binary;
using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots;

/// <summary>A restore's session with the council: its lease, its commands and its commit.</summary>
internal sealed class RestoreSession(ICouncil council, Action<string> notice)
{
    public const int LeaseMs = CouncilMachine.DefaultLeaseMs;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan BeatEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    private uint _counter;
    private bool _waited;

    public SessionId Id { get; private set; }

    public async Task OpenAsync(CancellationToken stop)
    {
        UInt128 nonce = BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16));
        Id = (
            (SessionResult)await DecideAsync(new OpenSession(nonce, "", "rum snapshot restore", LeaseMs), stop)
        ).Session;
    }

    /// <summary>Frees whatever has not been committed.</summary>
    public async Task CloseAsync()
    {
        try
        {
            await council.AskAsync(new CommandRequest(default, new CloseSession(Id)), CancellationToken.None);
        }
        catch (CouncilUnreachableException)
        {
            // Its lease expires.
        }
    }

    /// <summary>Renews the lease and reports progress until cancelled; cancels when the session has expired.</summary>
    public async Task BeatAsync(Func<byte> percent, CancellationTokenSource ended)
    {
        byte told = 0;
        uint counter = 0;
        using var timer = new PeriodicTimer(BeatEvery);
        try
        {
            while (await timer.WaitForNextTickAsync(ended.Token))
            {
                try
                {
                    if ((await council.AskAsync(new Heartbeat(Id), ended.Token)).Error == RumError.SessionExpired)
                        await ended.CancelAsync();
                    if (percent() == told)
                        continue;
                    // A slot of its own: other commands are under way.
                    await council.AskAsync(
                        new CommandRequest(new RequestId(Id, 1, ++counter), new ReportRestore(Id, told = percent())),
                        ended.Token
                    );
                }
                catch (CouncilUnreachableException)
                {
                    // The next leader gives every session a full lease.
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The restore has ended.
        }
    }

    /// <summary>
    /// Publishes the restored segments, of which <paramref name="witness"/> is one, if there are any.
    /// </summary>
    public async Task CommitAsync(SegmentId? witness)
    {
        var commit = new CommandRequest(NextId(), new CommitRestore(Id));
        for (long end = Environment.TickCount64 + (long)Patience.TotalMilliseconds; ; )
        {
            // The same request again is decided once.
            (CouncilAnswer? answer, string why) = await TryAskAsync(commit);
            if (answer is CommandAnswer { Result.Error: RumError.SessionExpired } && witness is { } segment)
            {
                // It expired before or after the commit. Only committed segments outlive the session.
                (CouncilAnswer? shown, why) = await TryAskAsync(new ShowSegment(default, segment));
                if (shown?.Error == RumError.None)
                    return;
                if (shown is null)
                    answer = null;
            }
            if (answer is not null)
            {
                Check(ResultOf(answer));
                return;
            }
            if (Environment.TickCount64 >= end)
                throw new CouncilUnreachableException(
                    $"{why}. The council may have committed the restore: either all segments are there or none. "
                        + "rum segment list shows which"
                );
            notice($"the council has not confirmed the restore; asking again: {why}");
            await Task.Delay(RetryAfter);
        }
    }

    public async Task<ClusterView?> ViewAsync(ulong newerThan, CancellationToken stop) =>
        (await council.AskAsync(new GetView(newerThan), stop) as ViewAnswer)?.View;

    public async Task<int> FeatureLevelAsync(CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new Describe(), stop);
        return answer is StatusAnswer it
            ? it.Status.Details?.Level ?? FeatureLevel.Released
            : throw new CouncilRefusedException(answer.Error, answer.Message);
    }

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
            RequestId id = command.Speaker.Value == 0 ? default : NextId();
            Result result = ResultOf(await council.AskAsync(new CommandRequest(id, command), stop));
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
                ?.Recovery;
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
        try
        {
            CouncilAnswer answer = await council.AskAsync(request, CancellationToken.None);
            return answer.Error == RumError.Unavailable ? (null, answer.Message) : (answer, "");
        }
        catch (CouncilUnreachableException e)
        {
            return (null, e.Message);
        }
    }

    private RequestId NextId() => new(Id, 0, ++_counter);

    private static Result ResultOf(CouncilAnswer answer) =>
        answer is CommandAnswer decided
            ? decided.Result
            : throw new CouncilRefusedException(answer.Error, answer.Message);

    private static Result Check(Result result) =>
        result.Error == RumError.None ? result : throw new CouncilRefusedException(result.Error, result.Message);
}
