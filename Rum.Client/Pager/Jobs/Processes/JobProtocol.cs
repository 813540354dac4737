using System.Runtime.InteropServices;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

// What a process exchanges with its job's pager. Preload/protocol.h is the other end and explains the values.

internal enum MessageKind : uint
{
    Join = 1,
    Fork,
    Look,
    Room,
    Unpaged,
    End,
}

[Flags]
internal enum JoinFlags : ulong
{
    MarkedOnly = 1,
    KeepStderr = 2,
    NoPageMap = 4,
    First = 8,
}

internal enum JoinFile
{
    Faults,
    Control,
    PageMap,
    Smaps,
    Statm,
    Stderr,
    Count,
}

internal enum RequestKind : uint
{
    None,
    Watch,
    Grow,
    Forked,
    Statistics,
    Remapped,
    Stop,
    Peak,
    Cold,
}

internal enum BatchState : uint
{
    Idle,
    Asked,
    Moved,
    Protected,
    Unpinned,
    Pinned,
}

/// <summary>struct message.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct JobMessage
{
    internal const uint CurrentVersion = 9;

    internal uint Version;
    internal MessageKind Kind;
    internal ulong Argument;
}

/// <summary>The first page of struct control; the pages of a batch follow it.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct ControlHeader
{
    internal const int BatchPagesMax = IProcessMemory.BatchPagesMax;
    internal const uint GateMover = 1,
        GatePager = 2,
        GateClosed = 4,
        GateAwaited = 8;

    internal uint Bell;
    internal volatile RequestKind Request;
    internal volatile BatchState Batch;
    internal volatile uint Watched;
    internal volatile uint Evicted;
    internal uint BatchPages;
    internal ulong Secret;
    internal long Start;
    internal long Bytes;
    internal fixed long Addresses[BatchPagesMax];
    internal fixed byte Outcomes[BatchPagesMax];
    internal uint Moves;
    internal uint Gate;
    internal uint PagerSleeps;
    internal uint MoverSleeps;
    internal long Landing;
    internal uint Runs;
    internal uint DoubtfulFirst;
    internal uint DoubtfulEnd;
    internal volatile IoKinds Io;
    internal volatile uint ChecksMoves;
    internal uint Marks;
    internal fixed byte Unmarked[BatchPagesMax];
    internal volatile uint Executes;
}
