using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>What Native/values.c needs to reach a region's pages and their words. Its struct view.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct ValueView(nint Board, long Epoch, nint Start, nint Words, long LeafBytes);

/// <summary>
/// The hazard pointers of threads that copy single values. A thread publishes the value's address, and then checks that
/// its view is current and the page present. The pager first ends one of the two, and then looks at the addresses. So
/// one of them always notices the other.
/// </summary>
internal static unsafe class ValueCopies
{
    private const int Slots = 64,
        LineWords = 8,
        LineBytes = LineWords * sizeof(long);

    // struct board: a cache line with the epoch and the number of threads so far, and one line for each slot.
    private static readonly long* Board = (long*)(
        ((nint)NativeMemory.AllocZeroed(Slots + 2, LineBytes) + LineBytes) & -LineBytes
    );

    private static long SlotsUsed => Math.Min(Volatile.Read(ref Board[1]), Slots);

    internal static ValueView ViewOf(nint start, long* words, long leafBytes) =>
        new((nint)Board, Volatile.Read(ref Board[0]), start, (nint)words, leafBytes);

    /// <summary>Ends all views, and waits for the copies that are under way in a range, until a tick count.</summary>
    internal static void EndViews(nint start, long bytes, long untilMs)
    {
        Interlocked.Increment(ref Board[0]);
        for (long slot = 0; slot < SlotsUsed; slot++)
            while (IsWithin(slot, start, bytes) && Environment.TickCount64 <= untilMs)
                Thread.Yield();
    }

    /// <summary>Whether a thread may be copying a value that starts in a range.</summary>
    internal static bool AreWithin(nint start, long bytes)
    {
        for (long slot = 0; slot < SlotsUsed; slot++)
            if (IsWithin(slot, start, bytes))
                return true;
        return false;
    }

    private static bool IsWithin(long slot, nint start, long bytes) =>
        (ulong)(Volatile.Read(ref Board[(slot + 1) * LineWords]) - start) < (ulong)bytes;
}
