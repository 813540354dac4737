using System.Runtime.InteropServices;

namespace Rum.Pager.Linux;

/// <summary>
/// Random numbers from the kernel. Those of System.Security.Cryptography would load OpenSSL into the program.
/// </summary>
internal static unsafe partial class KernelRandom
{
    /// <summary>A number of 64 random bits.</summary>
    public static ulong Next()
    {
        ulong number = 0;
        // So few bytes come whole once the kernel has collected enough at its start, for which this waits.
        while (GetRandom(&number, sizeof(ulong), 0) != sizeof(ulong)) { }
        return number;
    }

    public static void Fill(Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
            fixed (byte* rest = bytes)
                bytes = bytes[(int)Math.Max(GetRandom(rest, (nuint)bytes.Length, 0), 0)..];
    }

    [LibraryImport("libc", EntryPoint = "getrandom")]
    private static partial nint GetRandom(void* buffer, nuint bytes, uint flags);
}
