using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Maps;
using Rum.Silo;
using Rum.Silo.StateMachine;

namespace Rum.Grains.Placement;

/// <summary>
/// Keeps a silo's activations on the ring: whenever the view or Orleans' membership has changed it moves off what
/// belongs elsewhere, which the framework leaves where it is, and activates what belongs here and has no activation
/// since its silo died.
/// </summary>
internal sealed partial class GrainRebalancer(
    GrainRing ring,
    SessionHomes sessions,
    LocalGrains local,
    GrainCouncil council,
    IGrainFactory grains,
    FreedSegments freed,
    SiloNode node,
    GrainCallCounters counters,
    ILogger<GrainRebalancer> log
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    private const int TouchesMax = 64;

    // A pass lists every segment at the council, so the next one waits this many times as long as it took.
    private const int RestFactor = 10;
    private const long RestMsMax = 60_000;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        (ulong, long) seen = default;
        long restUntilMs = 0;
        using var timer = new PeriodicTimer(Interval);
        while (await WaitAsync(timer, stoppingToken))
        {
            try
            {
                node.Plane.ActiveSilos = counters.ActiveSilos = ring.ActiveSilos;
                await freed.StepAsync();
                (ulong, long) now = ring.Version;
                long beganMs = Environment.TickCount64;
                if (now == seen || beganMs < restUntilMs)
                    continue;
                int moved = MoveOff();
                int woken = await WakeAsync(stoppingToken);
                seen = now;
                long tookMs = Environment.TickCount64 - beganMs;
                restUntilMs = beganMs + Math.Min(tookMs * RestFactor, tookMs + RestMsMax);
                if (moved + woken > 0)
                    LogKept(moved, woken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            // In the middle of a change anything may fail, and giving up would leave the silo off the ring
            // for good: the next look does it.
            catch (Exception e)
            {
                LogUnsettled(e.Message);
            }
        }
    }

    private static async ValueTask<bool> WaitAsync(PeriodicTimer timer, CancellationToken stop)
    {
        try
        {
            return await timer.WaitForNextTickAsync(stop);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private int MoveOff()
    {
        int moved = 0;
        foreach ((IGrainContext context, IRingGrain grain) in local.All)
        {
            if (grain.Shard is not { } shard || ring.Elsewhere(shard) is not { } home)
                continue;
            context.Migrate(GrainRing.Hint(home));
            moved++;
        }
        return moved;
    }

    private async Task<int> WakeAsync(CancellationToken stop)
    {
        HashSet<string> here = local.Keys();
        var calls = new List<Task>();
        int woken = 0;
        CouncilAnswer answer;
        var afterSegment = default(SegmentId);
        do
        {
            answer = await council.AskAsync(new ListSegments(afterSegment, CouncilMachine.ListMax) { WithTags = true });
            if (answer is not SegmentsAnswer { Segments.Count: > 0 } page)
                break;
            foreach (SegmentInfo info in page.Segments)
            {
                // Only an active partition returns the memory of entries that expire. No client may ever call it again.
                if (ring.IsHere(info.FirstShard) && PartitionId.Of(info) is { } partition)
                    await AddAsync(
                        calls,
                        grains.GetGrain<IMapPartitionGrain>($"{partition}").ExecuteAsync(new([])),
                        stop
                    );
                string key = GrainKeys.OfSegment(new SegmentKey(info.Key), info.Id);
                if (here.Contains(key) || !ring.IsHere(info.FirstShard))
                    continue;
                woken++;
                await AddAsync(calls, grains.GetGrain<ISegmentGrain>(key).DescribeAsync(), stop);
            }
            afterSegment = page.Segments[^1].Id;
        } while (((SegmentsAnswer)answer).More);
        var afterSession = default(SessionId);
        do
        {
            answer = await council.AskAsync(new ListSessions(afterSession, CouncilMachine.ListMax));
            if (answer is not SessionsAnswer { Sessions.Count: > 0 } page)
                break;
            foreach (SessionInfo info in page.Sessions)
            {
                string key = GrainKeys.OfSession(info.Id.Value);
                if (here.Contains(key) || sessions.Find(info.Id.Value) is not { IsHere: true })
                    continue;
                woken++;
                await AddAsync(calls, grains.GetGrain<ISessionGrain>(key).WatchAsync(info.LeaseMs), stop);
            }
            afterSession = page.Sessions[^1].Id;
        } while (((SessionsAnswer)answer).More);
        await Task.WhenAll(calls).WaitAsync(stop);
        return woken;
    }

    private static async Task AddAsync(List<Task> calls, Task call, CancellationToken stop)
    {
        calls.Add(call);
        if (calls.Count < TouchesMax)
            return;
        await Task.WhenAll(calls).WaitAsync(stop);
        calls.Clear();
    }

    [LoggerMessage(
        360,
        LogLevel.Debug,
        "the ring has changed: {Moved} activations are migrating away, {Woken} were activated here"
    )]
    private partial void LogKept(int moved, int woken);

    [LoggerMessage(361, LogLevel.Debug, "the ring has changed and is not settled yet: {Reason}")]
    private partial void LogUnsettled(string reason);
}
