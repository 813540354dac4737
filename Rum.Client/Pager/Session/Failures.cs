using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>The exceptions of the session's calls, in the words that programs get.</summary>
internal static class Failures
{
    /// <summary>Throws what an allocation of the heap ended with.</summary>
    public static void CheckAllocation(RumError error, nuint size)
    {
        if (error == RumError.None)
            return;
        string refusal = AnonymousSpace.Refusal;
        throw new CallException(
            error,
            error switch
            {
                RumError.InvalidArgument => $"{size} bytes were requested; the size must be 1 byte to "
                    + $"{Layout.MaxSegmentSize >> 40} TiB, and the alignment a power of two.",
                RumError.SessionExpired => Explain(error),
                _ when refusal.Length > 0 => refusal,
                RumError.OutOfMemory => $"cannot allocate {size} bytes: the heap has reached its limit, which is four "
                    + "times the cluster's capacity at the program's start, at least 1 TiB and below 16 TiB. Use "
                    + "segments of their own for large blocks (rum_alloc_segment).",
                _ => $"cannot allocate {size} bytes: {error}.",
            }
        );
    }

    public static void Check(RumError error, string what)
    {
        if (error != RumError.None)
            throw new CallException(error, $"{what}: {Explain(error)}");
    }

    /// <summary>The same, with words that are put together only for an error: most calls have none.</summary>
    public static void Check(RumError error, [InterpolatedStringHandlerArgument(nameof(error))] ref FailureText what)
    {
        if (error != RumError.None)
            Check(error, what.ToStringAndClear());
    }

    public static string Explain(RumError error) =>
        error switch
        {
            RumError.PinBudgetExceeded => "pinned pages must take less than seven eighths of the cache (RUM_CACHE).",
            RumError.SessionExpired =>
                "the session ended: its lease expired, or the silos now belong to another cluster; "
                    + "its memory is gone.",
            RumError.Timeout => "the silos did not answer within the fault timeout (RUM_FAULT_TIMEOUT).",
            RumError.ShardLost => "a silo that held some of the pages is gone.",
            RumError.ReadOnly => "the segment is open read-only.",
            RumError.OutOfMemory => "the silos are full. Free memory or add a silo; see 'rum status'.",
            RumError.BadPointer => "the range is not remote memory, or not pinned as given.",
            _ => $"{error}.",
        };

    public static CallException Revoked(MappedSegment segment) =>
        new(
            segment.IsGranted ? RumError.Forbidden : RumError.Fenced,
            (
                segment.IsGranted
                    ? $"{segment.Title} is no longer readable: its owner has revoked the grant, or freed its memory"
                    : $"{segment.Title} was taken over or deleted while this process was unresponsive for longer "
                        + "than its lease"
            )
                + (segment.Writable ? ", and its changes since the last flush are lost" : "")
                + ". Close it, and open it again."
        );

    public static CallException BadPointer(nint address) =>
        new(
            RumError.BadPointer,
            $"0x{address:x} is not the start of an allocation: RUM did not allocate it, or it was "
                + $"already freed. Nothing was changed."
        );
}
