namespace Rum.Core;

/// <summary>
/// Keeps silos and plain loads of remote memory out of one process. A garbage collection waits for a thread that has
/// faulted in managed code, that thread for a silo, and a silo in the same process for the collection. Any thread.
/// </summary>
internal static class Cohosting
{
    private const int PlainLoads = -1;

    // The number of silos in this process, or PlainLoads.
    private static int s_state;

    public static bool HasPlainLoads => Volatile.Read(ref s_state) == PlainLoads;

    /// <summary>False: a silo runs in this process.</summary>
    public static bool TryAllowPlainLoads() => Interlocked.CompareExchange(ref s_state, PlainLoads, 0) <= 0;

    /// <summary>The session has ended, and no page of it can fault any more.</summary>
    public static void EndPlainLoads() => Interlocked.CompareExchange(ref s_state, 0, PlainLoads);

    /// <summary>False: spans of remote memory were handed out.</summary>
    public static bool TryAddSilo()
    {
        for (int silos; (silos = Volatile.Read(ref s_state)) != PlainLoads; )
        {
            if (Interlocked.CompareExchange(ref s_state, silos + 1, silos) == silos)
                return true;
        }
        return false;
    }

    public static void RemoveSilo() => Interlocked.Decrement(ref s_state);
}
