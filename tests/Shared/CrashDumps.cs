using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Tests;

/// <summary>
/// With RUM_TEST_CORES, a test's processes may dump core, and work in a directory below it that is named after the
/// test. The kernel writes a dump there unless kernel.core_pattern says otherwise. A test with
/// <c>[Trait("dumps", "own")]</c> is left alone, because it checks what programs do by default.
/// </summary>
internal static partial class CrashDumps
{
    private const int CoreLimit = 4;
    private const ulong BytesMax = 1UL << 30;

    private static readonly string? s_root = Environment.GetEnvironmentVariable("RUM_TEST_CORES");

    /// <summary>The directory for the current test's processes; null if they are left alone.</summary>
    public static string? CreateFolder()
    {
        if (string.IsNullOrEmpty(s_root) || TestContext.Current.Test?.Traits.ContainsKey("dumps") == true)
            return null;
        string test = TestContext.Current.TestMethod is { } method
            ? $"{method.TestClass.TestClassName}.{method.MethodName}"
            : "fixtures";
        return Directory.CreateDirectory(Path.Combine(s_root, test)).FullName;
    }

    public static Process Start(ProcessStartInfo start)
    {
        if (CreateFolder() is not { } folder)
            return Process.Start(start)!;
        start.WorkingDirectory = folder;
        start.Environment["RUM_CORE_DUMPS"] = "on";
        Process process = Process.Start(start)!;
        // Only for this child, because others work in the checkout.
        ulong[] softAndHard = new ulong[2];
        if (prlimit(process.Id, CoreLimit, null, softAndHard) == 0)
            _ = prlimit(process.Id, CoreLimit, [Math.Min(BytesMax, softAndHard[1]), softAndHard[1]], null);
        return process;
    }

    [LibraryImport("libc")]
    private static partial int prlimit(int process, int resource, [In] ulong[]? limit, [Out] ulong[]? old);
}
