using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using static Rum.FastPath.Linux.Descriptors;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Jobs;

/// <summary>
/// The memory that a process shares with the pager, for its requests and for the pages that its mover handles.
/// </summary>
internal sealed unsafe partial class ControlArea : IDisposable
{
    private const int Bytes = (ControlHeader.BatchPagesMax + 1) * Layout.PageSize;

    // About as long as a move takes.
    private const int GateTries = 400;

    private const int SyscallFutex = 202,
        FutexWake = 1;

    private readonly ControlHeader* _header;
    private bool _hasNewBatch;

    private ControlArea(ControlHeader* header)
    {
        _header = header;
        header->Secret = Secret;
    }

    /// <summary>What the process presents when it forks.</summary>
    internal ulong Secret { get; } = KernelRandom.Next();

    internal RequestKind Request => _header->Request;

    /// <summary>With <see cref="RequestKind.Grow"/>: the bytes that are mapped, and then those that may be.</summary>
    internal ref long GrowthBytes => ref _header->Bytes;

    /// <summary>With <see cref="RequestKind.Cold"/>: the pages.</summary>
    internal (long First, long End) Range
    {
        get
        {
            long first = _header->Start >>> Layout.PageShift;
            return (first, first + (_header->Bytes >>> Layout.PageShift));
        }
    }

    /// <summary>Whether the job's first process is in exec, or has succeeded there.</summary>
    internal bool IsExecuting => _header->Executes != 0;

    /// <summary>When a child joins: the text of its smaps, if it has copied that here.</summary>
    internal ReadOnlySpan<byte> Smaps => new(ImageOf(0), (int)Math.Clamp(_header->Bytes, 0, Bytes - Layout.PageSize));

    internal BatchState Batch => _header->Batch;

    /// <summary>With <see cref="BatchState.Protected"/>: whether the pages will be moved, not copied.</summary>
    internal bool ChecksMoves => _header->ChecksMoves != 0;

    internal bool IsMoverInGate => (Volatile.Read(ref _header->Gate) & ControlHeader.GateMover) != 0;

    internal IoKinds Io => _header->Io;

    /// <summary>The page to which the mover is remapping a run, or 0.</summary>
    internal long Landing => Volatile.Read(ref _header->Landing) >> Layout.PageShift;

    /// <summary>How many runs the mover has copied so far.</summary>
    internal uint Runs => _header->Runs;

    internal bool CanMove => _header->Moves != 0;

    internal bool CanMark => _header->Marks != 0;

    /// <summary>Null unless the file is large enough and cannot shrink, which would crash the pager.</summary>
    internal static ControlArea? Map(int file)
    {
        if (Fcntl(file, F_GET_SEALS, 0) is var seals && (seals < 0 || (seals & F_SEAL_SHRINK) == 0))
            return null;
        nint start = lseek(file, 0, SEEK_END) >= Bytes ? Mmap(0, Bytes, ProtRead | ProtWrite, MapShared, file, 0) : -1;
        return start == -1 ? null : new((ControlHeader*)start);
    }

    /// <summary>From now on the process registers its new mappings.</summary>
    internal void MarkWatched()
    {
        _header->Watched = 1;
        Interlocked.MemoryBarrier();
    }

    /// <summary>From now on the process cannot go on without the pager.</summary>
    internal void MarkEvicted() => _header->Evicted = 1;

    internal void Answer()
    {
        _header->Request = RequestKind.None;
        Wake(&_header->Bell + 1);
    }

    /// <summary>Has the mover take pages away, at the latest after <see cref="Submit"/>.</summary>
    internal void BeginBatch(ReadOnlySpan<long> pages, bool checksMoves)
    {
        _header->ChecksMoves = checksMoves ? 1u : 0;
        for (int i = 0; i < pages.Length; i++)
            _header->Addresses[i] = pages[i] << Layout.PageShift;
        _header->BatchPages = (uint)pages.Length;
        _header->Batch = BatchState.Asked;
        _hasNewBatch = true;
    }

    /// <summary>Wakes the mover if a batch has begun since the last call.</summary>
    internal void Submit()
    {
        if (!_hasNewBatch)
            return;
        _hasNewBatch = false;
        Interlocked.Increment(ref _header->Bell);
        if (Interlocked.Exchange(ref _header->MoverSleeps, 0) != 0)
            Wake(&_header->Bell);
    }

    /// <summary>Has the mover send a message when it next finishes something. A full barrier.</summary>
    internal void AskForReport() => Interlocked.Exchange(ref _header->PagerSleeps, 1);

    /// <summary>Keeps the mover from entering, until <see cref="LeaveGate"/>. False: it is inside already.</summary>
    /// <param name="waits">Whether to give the mover time to leave.</param>
    internal bool EnterGate(bool waits)
    {
        Interlocked.Or(ref _header->Gate, ControlHeader.GatePager);
        for (int tries = 0; tries < (waits ? GateTries : 1) && Landing == 0; tries++, Thread.SpinWait(1))
            if (!IsMoverInGate)
                return true;
        return false;
    }

    internal void LeaveGate(bool closed)
    {
        uint before = closed
            ? Interlocked.Or(ref _header->Gate, ControlHeader.GateClosed)
            : Interlocked.And(ref _header->Gate, ControlHeader.GateMover);
        if ((before & ControlHeader.GateAwaited) != 0)
            Wake(&_header->Gate);
    }

    /// <summary>The indexes of the batch's last copied run, if the mappings may have changed just before it.</summary>
    internal (int First, int End) TakeDoubtfulRun()
    {
        (uint first, uint end, _header->DoubtfulEnd) = (_header->DoubtfulFirst, _header->DoubtfulEnd, 0);
        return first < end && end <= ControlHeader.BatchPagesMax ? ((int)first, (int)end) : default;
    }

    internal long PageOf(int index) => _header->Addresses[index] >> Layout.PageShift;

    internal PageOutcome OutcomeOf(int index) => (PageOutcome)_header->Outcomes[index];

    internal bool IsUnmarked(int index) => _header->Unmarked[index] != 0;

    internal byte* ImageOf(int index) => (byte*)_header + ((index + 1) << Layout.PageShift);

    /// <summary>The answer to <see cref="BatchState.Protected"/>.</summary>
    internal void AnswerPins(bool mayBePinned)
    {
        _header->Batch = mayBePinned ? BatchState.Pinned : BatchState.Unpinned;
        Wake(&_header->Bell + 2);
    }

    internal void EndBatch() => _header->Batch = BatchState.Idle;

    public void Dispose() => Munmap((nint)_header, Bytes);

    private static void Wake(uint* word) => futex(SyscallFutex, word, FutexWake, 1);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long futex(long number, uint* word, long operation, long count);
}
