using System.Runtime.InteropServices;

namespace Rum.Pager.Session;

/// <summary>
/// Calls that concern the program's remote memory. With the GC transition on purpose: a fault in managed code would
/// keep the collector waiting for the pager, which may wait for the collector.
/// </summary>
internal static partial class LibC
{
    /// <summary>memcpy.</summary>
    [LibraryImport("libc", EntryPoint = "memcpy")]
    public static partial nint MemCpy(nint to, nint from, nuint bytes);

    /// <summary>memset.</summary>
    [LibraryImport("libc", EntryPoint = "memset")]
    public static partial nint MemSet(nint to, int value, nuint bytes);

    /// <summary>_exit: none of the program's handlers runs, which might touch memory that is gone.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    public static partial void Exit(int code);
}
