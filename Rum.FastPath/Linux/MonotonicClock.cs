using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Rum.FastPath.Linux;

/// <summary>
/// The clock that the edges (pager, silo) read and pass to the rooms that only take time as an argument.
/// </summary>
internal static class MonotonicClock
{
    /// <summary>
    /// Nanoseconds of CLOCK_MONOTONIC; on Linux a stopwatch tick is one nanosecond of it. ~20 ns a call.
    /// </summary>
    public static long NowNs
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Stopwatch.GetTimestamp();
    }
}
