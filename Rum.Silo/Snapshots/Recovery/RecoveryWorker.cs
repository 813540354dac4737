using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots.Recovery;

/// <summary>
/// A silo's part in recovery: fetches its share of the council's job, carries it out and reports the outcome. A job
/// that is interrupted is planned again by the leader, so nothing is kept between jobs. One task.
/// </summary>
/// <param name="connect">Opens a channel to one silo, to read its files. It is disposed if it is disposable.</param>
internal sealed partial class RecoveryWorker(
    SnapshotShelf? shelf,
    ICouncil council,
    PageServer server,
    Membership membership,
    Func<Member, ICouncil> connect,
    ILogger log,
    TimeProvider time
)
{
    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ViewPause = TimeSpan.FromMilliseconds(5);

    private readonly ILogger _log = log;
    private readonly AsyncSignal _news = new(time);

    // The commands that conclude the last job, until the council has accepted all of them.
    private (ulong Job, Queue<RecoveryCommand> Commands) _outcome = (0, []);

    private SiloLife Self => new(membership.Id, server.Incarnation);

    /// <summary>Something about snapshots has changed at the council. Any thread.</summary>
    public void News() => _news.Set();

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            for (TimeSpan pause = Timeout.InfiniteTimeSpan; ; )
            {
                await _news.WaitAsync(pause, stop);
                try
                {
                    await LookAsync(stop);
                    pause = Timeout.InfiniteTimeSpan;
                }
                catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
                {
                    // Membership logs why the council does not answer.
                    pause = ErrorPause;
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The silo stops.
        }
    }

    private async Task LookAsync(CancellationToken stop)
    {
        if (await AskDutyAsync(default, stop) is not { Job: not 0 } duty)
            return;
        if (duty.Job != _outcome.Job)
        {
            var segments = new List<DutySegment>(duty.Segments);
            for (RecoveryDutyAnswer? page = duty; page.More; segments.AddRange(page.Segments))
            {
                page = await AskDutyAsync(segments[^1].Segment.Id, stop);
                if (page?.Job != duty.Job)
                    return;
            }
            while (!(membership.Map?.Decree >= duty.ViewDecree))
                await Task.Delay(ViewPause, time, stop);
            _outcome = (duty.Job, new(await WorkAsync(duty with { Segments = segments }, stop)));
        }
        while (_outcome.Commands.TryPeek(out RecoveryCommand? command))
        {
            await DecideAsync(command, stop);
            _outcome.Commands.Dequeue();
        }
    }

    private async Task<IEnumerable<RecoveryCommand>> WorkAsync(RecoveryDutyAnswer duty, CancellationToken stop)
    {
        long began = time.GetTimestamp(),
            reported = began;
        using var sources = new JobSources(duty.Sources, membership.Map!.View, membership.Id, shelf, connect);
        var run = new JobRun(duty, sources, new PoolLoader(server), time, ReportAsync, LogFallback);
        try
        {
            await run.RunAsync(stop);
        }
        catch (JobEndedException)
        {
            LogInterrupted(duty.Job, "the council cancelled it");
            return [];
        }
        catch (IOException e)
        {
            LogInterrupted(duty.Job, e.Message);
            await Task.Delay(ErrorPause, time, stop);
            return [new AbortRecovery(duty.Job)];
        }
        if (run.Pages > 0)
            LogLoaded(
                duty.Job,
                run.Pages,
                ByteSize.Format(run.Pages << Layout.PageShift),
                time.GetElapsedTime(began).TotalSeconds
            );
        var outcome = new List<RecoveryCommand>();
        foreach (IGrouping<(RecoveryVerdict Verdict, string Reason), SegmentId> failed in run.Failures)
        {
            (RecoveryVerdict verdict, string reason) = failed.Key;
            if (verdict != RecoveryVerdict.Newer)
                LogFailed(duty.Job, failed.Count(), reason);
            reason = reason[..Math.Min(reason.Length, FailRecovery.ReasonMax)];
            outcome.AddRange(
                failed.Chunk(FailRecovery.SegmentsMax).Select(ids => new FailRecovery(duty.Job, verdict, reason, ids))
            );
        }
        return [.. outcome, Report(duty.Job, 100)];

        async ValueTask ReportAsync(int percent)
        {
            if (time.GetElapsedTime(reported) < ReportEvery)
                return;
            try
            {
                if ((await DecideAsync(Report(duty.Job, Math.Min(percent, 99)), stop)).Error == RumError.StaleView)
                    throw new JobEndedException();
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                // Loading goes on during an election.
            }
            reported = time.GetTimestamp();
        }
    }

    private ReportRecovery Report(ulong job, int percent) =>
        new(job, Self, (byte)percent, time.GetUtcNow().ToUnixTimeMilliseconds());

    // Null: the leader runs a version without recovery.
    private async Task<RecoveryDutyAnswer?> AskDutyAsync(SegmentId after, CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new GetRecoveryDuty(Self, after), stop);
        return answer.Error is RumError.None or RumError.InvalidArgument
            ? answer as RecoveryDutyAnswer
            : throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    private async Task<Result> DecideAsync(Command command, CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, command), stop);
        return answer is CommandAnswer decided
            ? decided.Result
            : throw new CouncilRefusedException(answer.Error, answer.Message);
    }

    private sealed class JobEndedException : Exception;

    [LoggerMessage(370, LogLevel.Information, "recovery {Job}: loaded {Pages} pages ({Size}) in {Seconds:0.000} s")]
    private partial void LogLoaded(ulong job, long pages, string size, double seconds);

    [LoggerMessage(371, LogLevel.Error, "recovery {Job} failed for {Segments} segments: {Reason}")]
    private partial void LogFailed(ulong job, int segments, string reason);

    [LoggerMessage(372, LogLevel.Warning, "recovery {Job} was interrupted and will be planned again: {Reason}")]
    private partial void LogInterrupted(ulong job, string reason);

    [LoggerMessage(373, LogLevel.Warning, "recovery reads another silo's copy, because {Reason}")]
    private partial void LogFallback(string reason);
}
