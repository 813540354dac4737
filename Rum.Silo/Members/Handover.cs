using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>Delays the stop of a silo until the other silos have copied what only it holds.</summary>
internal sealed partial class Handover(ICouncil council, SiloLife self, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200),
        s_reportEvery = TimeSpan.FromSeconds(5);

    // Long enough to elect the successor of a leader that has just stopped.
    private static readonly TimeSpan s_electionPatience = TimeSpan.FromSeconds(5);

    // Between two copies of a shard nothing is copied for a moment.
    private static readonly TimeSpan s_idlePatience = TimeSpan.FromSeconds(10);

    private readonly ILogger _log = log;

    /// <summary>False: they cannot, or <paramref name="limit"/> has passed.</summary>
    public async Task<bool> RunAsync(TimeSpan limit)
    {
        long began = time.GetTimestamp(),
            answered = began,
            copied = began;
        long? reported = null;
        for (; time.GetElapsedTime(began) < limit; await Task.Delay(s_pause, time))
        {
            try
            {
                Result result = await council.DecideAsync(new HandOver(self), CancellationToken.None);
                answered = time.GetTimestamp();
                if (result.Error == RumError.None && reported is not null)
                    LogDone();
                if (result.Error == RumError.OutOfMemory)
                    LogGivesUp(result.Message);
                if (result.Error != RumError.Pending)
                    return result.Error == RumError.None;
                if (
                    await council.AskAsync(new Describe(), CancellationToken.None) is StatusAnswer
                    {
                        Status.Learning: > 0
                    }
                )
                    copied = answered;
                if (time.GetElapsedTime(copied) > s_idlePatience)
                {
                    LogGivesUp($"{result.Message}, and no silo is copying. Check 'rum status'");
                    return false;
                }
                if (reported is not { } last || time.GetElapsedTime(last) > s_reportEvery)
                {
                    LogWaits(result.Message);
                    reported = answered;
                }
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                if (time.GetElapsedTime(answered) < s_electionPatience)
                    continue;
                LogGivesUp(e.Message);
                return false;
            }
        }
        LogGivesUp("the time of --hand-over has passed");
        return false;
    }

    [LoggerMessage(33, LogLevel.Information, "handing over before the stop: {Left}; a second signal exits at once")]
    private partial void LogWaits(string left);

    [LoggerMessage(34, LogLevel.Information, "the handover is complete: every page has a copy on another silo")]
    private partial void LogDone();

    [LoggerMessage(35, LogLevel.Warning, "stopping without a handover: {Reason}")]
    private partial void LogGivesUp(string reason);
}
