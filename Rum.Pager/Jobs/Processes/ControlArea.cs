using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Jobs;

/// <summary>
/// The memory that a process shares with the pager, for its requests and for batches of evicted pages.
/// </summary>
internal sealed unsafe partial class ControlArea : IDisposable
{
    private const int Bytes = (ControlHeader.BatchPagesMax + 1) * Layout.PageSize;
    private const int GetSeals = 1034,
        SealShrink = 2,
        SeekEnd = 2,
        SyscallFutex = 202,
        FutexWake = 1;

    private readonly ControlHeader* _header;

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

    internal BatchState Batch => _header->Batch;

    /// <summary>Null unless the file is large enough and cannot shrink, which would crash the pager.</summary>
    internal static ControlArea? Map(int file)
    {
        if (Fcntl(file, GetSeals, 0) is var seals && (seals < 0 || (seals & SealShrink) == 0))
            return null;
        nint start = lseek(file, 0, SeekEnd) >= Bytes ? Mmap(0, Bytes, ProtRead | ProtWrite, MapShared, file, 0) : -1;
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

    /// <summary>Has the mover take pages away.</summary>
    internal void BeginBatch(ReadOnlySpan<long> pages)
    {
        for (int i = 0; i < pages.Length; i++)
            _header->Addresses[i] = pages[i] << Layout.PageShift;
        _header->BatchPages = (uint)pages.Length;
        _header->Batch = BatchState.Asked;
        Interlocked.Increment(ref _header->Bell);
        Wake(&_header->Bell);
    }

    internal PageOutcome OutcomeOf(int index) => (PageOutcome)_header->Outcomes[index];

    internal byte* ImageOf(int index) => (byte*)_header + ((index + 1) << Layout.PageShift);

    internal void EndBatch()
    {
        bool moverWaits = Batch == BatchState.Dropped;
        _header->Batch = BatchState.Idle;
        if (moverWaits)
            Wake(&_header->Bell + 2);
    }

    public void Dispose() => Munmap((nint)_header, Bytes);

    private static void Wake(uint* word) => futex(SyscallFutex, word, FutexWake, 1);

    [LibraryImport("libc")]
    private static partial long lseek(int file, long offset, int whence);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long futex(long number, uint* word, long operation, long count);
}
