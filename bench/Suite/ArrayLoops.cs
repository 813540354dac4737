using System.Diagnostics;
using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.Bench;

/// <summary>The loops and the output of bench/array.c, on <see cref="RumMemory"/>.</summary>
internal static class ArrayLoops
{
    private const int Passes = 2;

    /// <summary>Measures against a running silo.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static int Run(string machines, int mib, int cacheMib)
    {
        long bytes = (long)mib << 20,
            pages = bytes / Layout.PageSize;
        RumMemory.Init(new RumClientOptions { Machines = machines, CacheBytes = (long)cacheMib << 20 });
        Span<ulong> words = RumMemory.Span<ulong>(RumMemory.Alloc(bytes), checked((int)(bytes / sizeof(ulong))));

        ulong expected = 0;
        var clock = Stopwatch.StartNew();
        for (int i = 0; i < words.Length; i++)
        {
            ulong value = (ulong)i * 0x9e3779b97f4a7c15;
            words[i] = value;
            expected += value;
        }
        long fill = (long)(pages / clock.Elapsed.TotalSeconds);
        clock.Restart();
        for (int pass = 0; pass < Passes; pass++)
        {
            ulong sum = 0;
            for (int i = 0; i < words.Length; i++)
                sum += words[i];
            if (sum != expected)
                throw new CommandFailedException(ExitCode.Failed, "the array has a wrong sum");
        }
        long scan = (long)(Passes * pages / clock.Elapsed.TotalSeconds);
        Console.WriteLine($"{{\"fill\":{fill},\"scan\":{scan}}}");
        RumMemory.End();
        return ExitCode.Ok;
    }
}
