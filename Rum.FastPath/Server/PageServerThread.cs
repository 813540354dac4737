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
internal sealed class PageServerThread : IDisposable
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

    /// <summary>The shortest time without spinning after that, nanoseconds.</summary>
    public const long HoldOffNsMin = 2_000_000;

    /// <summary>The longest, nanoseconds.</summary>
    public const long HoldOffNsMax = 64_000_000;

    // A bound on what a wake-up costs that a kernel or a driver loses. Each look without a reason costs some 100 us on
    // an idle machine: a second's would be more than all heartbeats of a client.
    private const long BlockNsMax = 30_000_000_000;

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
        var spin = new SpinControl(server, MonotonicClock.NowNs);
        int nice = Scheduling.Nice;
        bool urgent = false;
        while (!_stop)
        {
            long now = MonotonicClock.NowNs;
            int done = server.Poll(now);
            if (done > 0 && spin.GoesOn(done, now))
                continue;
            // A spinner gives way by its yields, one that blocks must be let in between those who compute.
            if (urgent != spin.HoldsOff(now))
                Scheduling.TrySetUrgent(urgent = !urgent, nice);
            // What was done may have left more to do that nobody wakes it for (frames to be freed): only after a look
            // that found nothing may it block.
            if (watched > 0 && done == 0 && spin.ShouldBlock(now))
                Block(server, descriptors[..watched]);
            else
                spin.Pause(now);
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
