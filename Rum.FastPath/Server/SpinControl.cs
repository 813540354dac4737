using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;
using static Rum.FastPath.Server.PageServerThread;

namespace Rum.FastPath.Server;

/// <summary>
/// Decides when one page thread spins, yields or blocks, by its traffic and by how long its yields take.
/// <see cref="PageServerThread"/> explains the limits.
/// </summary>
internal sealed class SpinControl(IPollable server, long startNs)
{
    private const int PollsPerYield = 16;

    // A wake-up adds only a few percent to a longer pause of a program.
    private const long SpinNsMax = 1_500_000;

    private readonly CpuYields _yields = new();
    private readonly BulkContention _bulk = new();
    private (long Pages, long OfClients) _frames;
    private long _trafficNs = startNs,
        _spinNs = SpinNs,
        _longYieldNs = -YieldsWithinNs,
        _holdOffNs = HoldOffNsMin,
        _holdOffUntilNs;
    private int _polls,
        _pollsPerYield = PollsPerYield;

    /// <summary>How long it spins from now on: longer if that would have bridged the last pause, else less.</summary>
    internal static long SpinAfter(long spinNs, long pauseNs) =>
        pauseNs <= spinNs ? spinNs
        : pauseNs <= SpinNsMax ? Math.Min(2 * pauseNs, SpinNsMax)
        : Math.Max(spinNs - spinNs / 4, SpinNs);

    /// <summary>Whether another thread computes on this CPU, so that this one does not spin at all.</summary>
    internal bool HoldsOff(long nowNs) => nowNs < _holdOffUntilNs;

    /// <summary>After a poll that found nothing.</summary>
    internal bool ShouldBlock(long nowNs) =>
        HoldsOff(nowNs) || nowNs - _trafficNs > (_bulk.IsOn(nowNs) ? BulkContention.SpinNs : _spinNs);

    /// <summary>Notes a poll that did so much. Returns whether the next one follows at once.</summary>
    internal bool GoesOn(int done, long nowNs)
    {
        _bulk.Polled(server.PagesRead);
        // Heartbeats and errands come alone; only who asks for pages is likely to ask again at once.
        bool hadPages = server.PageFrames != _frames.Pages;
        if (hadPages)
            (_spinNs, _trafficNs) = (SpinAfter(_spinNs, nowNs - _trafficNs), nowNs);
        // A client on this CPU sends nothing new before it has run. Copies let every other thread pass.
        bool onlyCopies = hadPages && server.ClientFrames == _frames.OfClients;
        _frames = (server.PageFrames, server.ClientFrames);
        return (done > 1 && !onlyCopies) || _pollsPerYield > 1 || HoldsOff(nowNs);
    }

    /// <summary>Between two polls: yields the CPU now and then, and each time while others take it.</summary>
    internal void Pause(long nowNs)
    {
        if (++_polls < _pollsPerYield)
            return;
        _polls = 0;
        long tookNs = _yields.Yield();
        _pollsPerYield = _yields.WasTaken ? 1 : Math.Min(_pollsPerYield + 1, PollsPerYield);
        _bulk.Yielded(tookNs, nowNs);
        if (tookNs <= YieldNsMax)
            return;
        // One long yield may be chance, and blocking for it would cost each request of the next milliseconds a wake-up.
        bool isSecond = nowNs - _longYieldNs <= YieldsWithinNs;
        _longYieldNs = nowNs + tookNs;
        if (!isSecond)
            return;
        _holdOffNs = nowNs < _holdOffUntilNs + HoldOffNsMax ? Math.Min(_holdOffNs * 2, HoldOffNsMax) : HoldOffNsMin;
        _holdOffUntilNs = nowNs + tookNs + _holdOffNs;
    }
}
