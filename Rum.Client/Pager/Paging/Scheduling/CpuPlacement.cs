using System.Buffers.Text;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// Keeps the pager thread and a thread that faults on one CPU: <see cref="CpuSharing"/> says when,
/// <see cref="IdleClass"/> does it. Used by the pager thread only.
/// </summary>
internal sealed unsafe class CpuPlacement(IdleClass idle) : IDisposable
{
    // A look takes some 10 us.
    private const long LookEveryNs = 1_000_000,
        TogetherNs = 4_000_000;
    private const int ProcessorField = 39;

    private readonly CpuSharing _sharing = new();
    private long _nextLookNs;

    /// <summary>Whether the program runs only while the pager doesn't, so that polling for it is in vain.</summary>
    internal bool Shares => idle.IsOn;

    /// <summary>A fault of a thread was taken, after so many pages were brought ahead of scans.</summary>
    internal void Faulted(ReadOnlySpan<int> uffds, int thread, long ahead, long nowNs)
    {
        if (!idle.IsOn)
        {
            // Where no CPU is idle the kernel leaves the two together, and the idle class would only starve.
            if (!idle.IsReady || !_sharing.IsDue(thread, ahead, nowNs) || !IsElsewhere(thread, nowNs, out int cpu))
                return;
            _sharing.Begin();
            idle.Enter(uffds, cpu);
        }
        else if (_sharing.GoesOn(thread, ahead, nowNs))
        {
            idle.Progress();
            if (IsElsewhere(thread, nowNs, out int cpu))
                idle.MoveTo(cpu);
        }
        else
        {
            idle.Leave();
        }
    }

    /// <summary>A thread has faulted again before the pager could go on, so the two have the same CPU.</summary>
    internal void SawTogether(long nowNs) => _nextLookNs = nowNs + TogetherNs;

    /// <summary>The program wants pages fetched while it goes on: a pager on its CPU would wait for it.</summary>
    internal void Announced()
    {
        if (idle.IsOn)
            idle.Leave();
    }

    /// <inheritdoc/>
    public void Dispose() => idle.Dispose();

    // False also where it is too soon for another look.
    private bool IsElsewhere(int thread, long nowNs, out int cpu)
    {
        cpu = -1;
        if (nowNs < _nextLookNs)
            return false;
        cpu = CpuOf(thread);
        bool elsewhere = cpu >= 0 && cpu != Scheduling.sched_getcpu();
        // Where the kernel keeps the two together by itself, it usually goes on doing so.
        _nextLookNs = nowNs + (elsewhere ? LookEveryNs : TogetherNs);
        return elsewhere;
    }

    /// <summary>
    /// The CPU that a thread ran on last, from /proc/N/task/N/stat; -1 when it is gone.
    /// </summary>
    internal static int CpuOf(int thread)
    {
        byte* text = stackalloc byte[512];
        int at = 0;
        for (int part = 0; part < 2; part++)
        {
            foreach (byte c in part == 0 ? "/proc/"u8 : "/task/"u8)
                text[at++] = c;
            _ = Utf8Formatter.TryFormat(thread, new Span<byte>(text + at, 16), out int digits);
            at += digits;
        }
        foreach (byte c in "/stat\0"u8)
            text[at++] = c;
        int fd = PagerNative.OpenRaw(text, PagerNative.OpenCloseOnExec);
        if (fd < 0)
            return -1;
        ReadOnlySpan<byte> line = ProcFile.Read(fd, new Span<byte>(text, 512));
        PagerNative.Close(fd);
        // The second field is the name in parentheses, which may contain spaces.
        line = line[(line.LastIndexOf((byte)')') + 1)..];
        for (int field = 2; field < ProcessorField; field++)
            ProcFile.TakeWord(ref line);
        return (int)ProcFile.NumberAfter(line, ""u8, missing: -1);
    }
}
