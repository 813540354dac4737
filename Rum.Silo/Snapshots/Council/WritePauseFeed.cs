using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Brings the council's paused segments to the page server. They stay as they are while the council is unreachable, so
/// a pause outlasts the quorum, and a crash of the quorum starts none. One task.
/// </summary>
internal sealed partial class WritePauseFeed(ICouncil council, PageServer server, ILogger log)
{
    private ulong _changedIn;
    private int _count;
    private volatile bool _isAllSaved;

    /// <summary>The last <see cref="WritePauseAnswer.IsAllSaved"/>. Any thread.</summary>
    public bool IsAllSaved => _isAllSaved;

    /// <summary>Puts a state in force that is at least as new as a view, or throws.</summary>
    public async Task FollowAsync(ulong viewDecree, CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new GetWritePause(_changedIn, 0), stop);
        if (answer is not WritePauseAnswer pause || pause.ViewDecree < viewDecree || pause.ChangedIn < _changedIn)
            throw Outdated(answer);
        if (pause.ChangedIn > _changedIn)
        {
            HashSet<ulong> segments = await ReadAllAsync(pause, stop);
            await server.PauseWritesAsync(segments);
            if (segments.Count > 0)
                LogPaused(log, segments.Count);
            else if (_count > 0)
                LogResumed(log);
            (_changedIn, _count) = (pause.ChangedIn, segments.Count);
        }
        _isAllSaved = pause.IsAllSaved;
    }

    private async Task<HashSet<ulong>> ReadAllAsync(WritePauseAnswer part, CancellationToken stop)
    {
        HashSet<ulong> segments = [.. part.Segments];
        while (part.Segments.Count == WritePauseAnswer.SegmentsMax)
        {
            CouncilAnswer answer = await council.AskAsync(new GetWritePause(_changedIn, part.Segments[^1]), stop);
            part = answer is WritePauseAnswer next && next.ChangedIn == part.ChangedIn ? next : throw Outdated(answer);
            segments.UnionWith(part.Segments);
        }
        return segments;
    }

    private static CouncilRefusedException Outdated(CouncilAnswer answer) =>
        answer.Error == RumError.None
            ? new(RumError.StaleView, "the list of paused segments is out of date")
            : new(answer.Error, answer.Message);

    [LoggerMessage(
        305,
        LogLevel.Warning,
        "writes to {Segments} named segments are paused, because silos that they need were told to stop; "
            + "they resume when those silos are back"
    )]
    private static partial void LogPaused(ILogger log, int segments);

    [LoggerMessage(306, LogLevel.Information, "writes to named segments have resumed")]
    private static partial void LogResumed(ILogger log);
}
