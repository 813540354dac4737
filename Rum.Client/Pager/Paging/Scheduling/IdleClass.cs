using System.Runtime.InteropServices;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// Keeps the pager thread on one CPU, in the scheduling class SCHED_IDLE, for as long as it makes progress there. The
/// kernel wakes a thread on an idle CPU if there is one, so each fault would wake two idle CPUs, which costs more than
/// all the rest of it; but a CPU that runs nothing but this class counts as idle, and the program stays. Whoever else
/// wants that CPU starves the pager, so a watchdog of the usual class looks after it from the other CPUs
/// (Native/idle.c), and that one alone changes its class.
/// </summary>
internal sealed unsafe class IdleClass : IDisposable
{
    private const int MaskBytes = IdleWatch.CpuWords * sizeof(ulong);
    private const int StackBytes = 256 << 10;

    // Not an event of the runtime's: those share a lock, which a starved pager may hold.
    private readonly WakeEvent _call = new();
    private readonly IdleWatch* _watch = (IdleWatch*)NativeMemory.AllocZeroed((nuint)sizeof(IdleWatch));
    private readonly Action _stranded;
    private readonly Thread _watchdog;
    private volatile int _watchdogId;
    private volatile bool _isRefused;
    private volatile bool _stop;

    private IdleClass(Action stranded)
    {
        _stranded = stranded;
        _watch->Call = _call.Descriptor;
        _ = Scheduling.sched_getaffinity(0, MaskBytes, _watch->Cpus);
        _watchdog = new Thread(Watch, StackBytes) { IsBackground = true, Name = "rum-watchdog" };
    }

    /// <summary>Whether the pager is in the idle class, or about to be.</summary>
    internal bool IsOn => Volatile.Read(ref _watch->On) != 0;

    /// <summary>Whether it may be asked to.</summary>
    internal bool IsReady => _watchdogId != 0 && !_isRefused;

    /// <summary>
    /// Null where there is one CPU, no thread to spare, or no right to bring a thread back from the idle class.
    /// <paramref name="stranded"/> is called, on the watchdog, where that right is lost later, as by a daemon that
    /// changes its user.
    /// </summary>
    internal static IdleClass? Open(Action stranded)
    {
        if (!Host.IsThere || Scheduling.AllowedCpus().Length < 2 || !ProcessRights.MayLeaveIdleClass())
            return null;
        var idle = new IdleClass(stranded);
        try
        {
            idle._watchdog.Start();
            return idle;
        }
        catch (OutOfMemoryException)
        {
            idle.Dispose();
            return null;
        }
    }

    /// <summary>Pager thread: goes to a CPU, if it may run there, and enters the idle class in a moment.</summary>
    internal void Enter(ReadOnlySpan<int> uffds, int cpu)
    {
        if (!TryPin(cpu))
            return;
        (_watch->Pager, _watch->Lanes) = (Scheduling.gettid(), uffds.Length);
        uffds.CopyTo(new Span<int>(_watch->Uffds, IdleWatch.LanesMax));
        Volatile.Write(ref _watch->On, 1);
        _call.Set();
    }

    /// <summary>Pager thread: goes on at another CPU.</summary>
    internal void MoveTo(int cpu)
    {
        // Nobody would unpin it any more.
        if (TryPin(cpu) && !IsOn)
            _ = Scheduling.sched_setaffinity(0, MaskBytes, _watch->Cpus);
    }

    /// <summary>Pager thread: it has taken a fault that it stays there for.</summary>
    internal void Progress() => Volatile.Write(ref _watch->Faults, _watch->Faults + 1);

    /// <summary>Pager thread: leaves it in a moment.</summary>
    internal void Leave() => _call.Set();

    /// <summary>After the pager thread has ended.</summary>
    public void Dispose()
    {
        _stop = true;
        _call.Set();
        if (_watchdog.IsAlive)
            _watchdog.Join();
        _call.Dispose();
        NativeMemory.Free(_watch);
    }

    private bool TryPin(int cpu)
    {
        if ((uint)cpu >= Scheduling.CpusMax || (_watch->Cpus[cpu / 64] >> (cpu % 64) & 1) == 0)
            return false;
        // Where the watchdog woke on the shared CPU that would not be idle, and the program would leave.
        IdleWatch others = *_watch;
        others.Cpus[cpu / 64] &= ~(1UL << (cpu % 64));
        _ = Scheduling.sched_setaffinity(_watchdogId, MaskBytes, others.Cpus);
        return Scheduling.TryPin(0, cpu);
    }

    private void Watch()
    {
        _watchdogId = Scheduling.gettid();
        int end = IdleWatch.Left;
        while (!_stop && end == IdleWatch.Left)
        {
            _ = Polling.WaitReadable([_call.Descriptor], -1);
            if (_call.Clear() && !_stop && IsOn)
                end = Host.WatchIdle(_watch);
        }

        _isRefused = true;
        _ = Scheduling.sched_setaffinity(0, MaskBytes, _watch->Cpus);
        if (end == IdleWatch.Stranded)
            _stranded();
    }
}
