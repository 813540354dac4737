using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Server;

/// <summary>
/// The threads of a <see cref="PageServer"/>. Each spins while there is traffic and cores enough, else it blocks: a
/// spinner on a shared core costs the others a
/// scheduler slice, and an idle one costs a core. Both are measured: no traffic for <see cref="SpinNs"/>, or two
/// sched_yields within <see cref="YieldsWithinNs"/> that took longer than <see cref="YieldNsMax"/> (somebody else wants
/// the core), and it blocks on all descriptors, from where a request wakes it at once; then it keeps off spinning for
/// <see cref="HoldOffNsMin"/> to <see cref="HoldOffNsMax"/>, doubling while it goes on.
/// </summary>
public sealed class PageServerThread : IDisposable
{
    /// <summary>The shortest time without traffic before it blocks, in nanoseconds.</summary>
    public const long SpinNs = 200_000;

    /// <summary>
    /// A yield that took longer met somebody who computes, nanoseconds. Not a client on the same CPU, whose turns
    /// between its faults are shorter: each request that finds this thread blocked costs a dozen system calls on both
    /// sides.
    /// </summary>
    public const long YieldNsMax = 500_000;

    /// <summary>
    /// Two such yields within this time: somebody computes, nanoseconds. Between them others return at once, while the
    /// scheduler owes this thread time.
    /// </summary>
    public const long YieldsWithinNs = 20_000_000;

    /// <summary>
    /// A yield takes at least so many nanoseconds if it lets somebody run who may be waiting for this server. Every
    /// idle poll is then followed by one.
    /// </summary>
    public const long YieldTakenNs = CpuYields.TakenNsMin;

    /// <summary>The shortest time without spinning after that, nanoseconds.</summary>
    public const long HoldOffNsMin = 2_000_000;

    /// <summary>The longest, nanoseconds.</summary>
    public const long HoldOffNsMax = 64_000_000;

    // A bound on what a wake-up costs that a kernel or a driver loses. Each look without a reason costs some 100 us on
    // an idle machine: a second's would be more than all heartbeats of a client.
    private const long BlockNsMax = 30_000_000_000;
    private const int PollsPerYield = 16;

    // A wake-up adds only a few percent to a longer pause of a program.
    private const long SpinNsMax = 1_500_000;

    private readonly IDisposable _owner;
    private readonly (IPollable Server, Thread Thread)[] _threads;
    private readonly Action<Exception> _failed;
    private volatile bool _stop;

    /// <summary>Starts a thread for each of the server's engines.</summary>
    /// <param name="server">The server; disposed by <see cref="Dispose"/> after the threads have ended.</param>
    /// <param name="failed">Told, on the dying thread, of a defect that ended it. The process should end: its pages
    /// can't be served any more.</param>
    /// <param name="cpu">The CPU to bind the first to, and the following ones the others; -1 for none.</param>
    public PageServerThread(PageServer server, Action<Exception> failed, int cpu = -1)
        : this(server, server.Engines, "rum-pages", failed, engine => cpu < 0 ? [] : [cpu + engine]) { }

    /// <summary>The same with the CPUs of each engine.</summary>
    internal PageServerThread(PageServer server, Action<Exception> failed, EnginePlacement[] placements)
        : this(server, server.Engines, "rum-pages", failed, engine => placements[engine].Cpus) { }

    /// <summary>The same for any other data plane.</summary>
    internal PageServerThread(IPollable server, string name, Action<Exception> failed, int[] cpus)
        : this(server, [server], name, failed, _ => cpus) { }

    private PageServerThread(
        IDisposable owner,
        IReadOnlyList<IPollable> servers,
        string name,
        Action<Exception> failed,
        Func<int, int[]> cpusOf
    )
    {
        (_owner, _failed) = (owner, failed);
        _threads =
        [
            .. servers.Select(
                (server, i) =>
                    (
                        server,
                        new Thread(() => Run(server, cpusOf(i)))
                        {
                            IsBackground = true,
                            Name = i == 0 ? name : $"{name}-{i}",
                        }
                    )
            ),
        ];
        foreach ((_, Thread thread) in _threads)
            thread.Start();
    }

    /// <summary>Stops the threads, waits for them, and disposes the server.</summary>
    public void Dispose()
    {
        if (_stop)
            return;
        _stop = true;
        foreach ((IPollable server, Thread thread) in _threads)
        {
            server.WakeUp();
            thread.Join();
        }
        _owner.Dispose();
    }

    /// <summary>How long it spins from now on: longer if that would have bridged the last pause, else less.</summary>
    internal static long SpinAfter(long spinNs, long pauseNs) =>
        pauseNs <= spinNs ? spinNs
        : pauseNs <= SpinNsMax ? Math.Min(2 * pauseNs, SpinNsMax)
        : Math.Max(spinNs - spinNs / 4, SpinNs);

    private void Run(IPollable server, int[] cpus)
    {
        try
        {
            if (cpus.Length > 0)
                Scheduling.TryPin(0, cpus);
            Loop(server);
        }
        catch (Exception defect)
        {
            _failed(defect);
        }
    }

    private void Loop(IPollable server)
    {
        Span<int> descriptors = stackalloc int[64];
        int watched = server.WaitDescriptors(descriptors);
        long lastTraffic = MonotonicClock.NowNs,
            spinNs = SpinNs,
            holdOffUntil = 0,
            holdOff = HoldOffNsMin;
        long pageFrames = 0,
            clientFrames = 0;
        long longYieldNs = -YieldsWithinNs;
        int polls = 0,
            pollsPerYield = PollsPerYield;
        var yields = new CpuYields();
        var bulk = new BulkContention();
        int nice = Scheduling.Nice;
        bool urgent = false;
        while (!_stop)
        {
            long now = MonotonicClock.NowNs;
            int done = server.Poll(now);
            if (done > 0)
            {
                bulk.Polled(server.PagesRead);
                // Heartbeats and errands come alone; only who asks for pages is likely to ask again at once.
                if (server.PageFrames != pageFrames)
                    (spinNs, lastTraffic) = (SpinAfter(spinNs, now - lastTraffic), now);
                // One request of somebody on this CPU: there is nothing new before that one runs. And copies let
                // everybody pass.
                bool onlyCopies = server.PageFrames != pageFrames && server.ClientFrames == clientFrames;
                (pageFrames, clientFrames) = (server.PageFrames, server.ClientFrames);
                if ((done > 1 && !onlyCopies) || pollsPerYield > 1 || now < holdOffUntil)
                    continue;
            }
            // What was done may have left more to do that nobody wakes it for (frames to be freed): only after a look
            // that found nothing may it block.
            bool mayBlock = watched > 0 && done == 0;
            // A spinner gives way by its yields, one that blocks must be let in between those who compute.
            if (urgent != now < holdOffUntil)
                Scheduling.TrySetUrgent(urgent = !urgent, nice);
            if (
                mayBlock
                && (now < holdOffUntil || now - lastTraffic > (bulk.IsOn(now) ? BulkContention.SpinNs : spinNs))
            )
            {
                Block(server, descriptors[..watched]);
                continue;
            }
            if (++polls < pollsPerYield)
                continue;
            polls = 0;
            long taken = yields.Yield();
            pollsPerYield = yields.WasTaken ? 1 : Math.Min(pollsPerYield + 1, PollsPerYield);
            bulk.Yielded(taken, now);
            if (taken <= YieldNsMax)
                continue;
            // One may be a passer-by, and blocking for that would cost every request of the next milliseconds a
            // wake-up.
            bool again = now - longYieldNs <= YieldsWithinNs;
            longYieldNs = now + taken;
            if (!again)
                continue;
            holdOff = now < holdOffUntil + HoldOffNsMax ? Math.Min(holdOff * 2, HoldOffNsMax) : HoldOffNsMin;
            holdOffUntil = now + taken + holdOff;
        }
    }

    private void Block(IPollable server, ReadOnlySpan<int> descriptors)
    {
        bool idle = server.PrepareWait();
        bool woken = false;
        if (idle && !_stop)
            Polling.WaitReadable(descriptors, Math.Min(server.WaitNs(MonotonicClock.NowNs), BlockNsMax), out woken);
        server.FinishWait(woken);
        // Not idle and nothing done: a driver pushes back, and its peer may need this very core.
        if (!idle)
            _ = Scheduling.sched_yield();
    }
}
