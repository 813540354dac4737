using System.Runtime.InteropServices;

namespace Rum.Cli;

/// <summary>
/// Returns a silo's unused heap memory to the kernel. Left alone, the runtime keeps old garbage for hours while the
/// machine has memory, and glibc keeps what the JIT compiler has freed.
/// </summary>
internal sealed class HeapTrimmer : IDisposable
{
    private const long GrowthBytesMin = 1 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Timer _timer = new(static _ => Trim(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private static void Trim()
    {
        long live = GC.GetGCMemoryInfo(GCKind.Background).PromotedBytes;
        // In the background, because the page server's threads must not stop.
        if (GC.GetTotalMemory(forceFullCollection: false) > live + Math.Max(live / 8, GrowthBytesMin))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        _ = malloc_trim(0);
    }

#pragma warning disable SYSLIB1054 // LibraryImport would need unsafe code in this project
    [DllImport("libc")]
    private static extern int malloc_trim(nuint pad);
#pragma warning restore SYSLIB1054
}
