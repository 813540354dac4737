namespace Rum.Silo;

/// <summary>Keeps a silo from starting on a machine that swaps to RUM, where it could be swapped to itself.</summary>
internal static class ActiveSwap
{
    /// <summary>Throws <see cref="SiloStartException"/> while <c>rum swap</c> is on.</summary>
    public static void RefuseSilo()
    {
        // Containers see this file too, but only the last part of the device's path is certain there.
        const string Swaps = "/proc/swaps";
        if (File.Exists(Swaps) && File.ReadLines(Swaps).Any(IsRumSwap))
            throw new SiloStartException(
                "this machine swaps to RUM, so a silo here could be swapped to itself; run 'rum swap off' first"
            );
    }

    // apps/disk/swap.c names the device.
    private static bool IsRumSwap(string line) =>
        line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [var path, "partition", ..]
        && path.EndsWith("/rum-swap", StringComparison.Ordinal);
}
