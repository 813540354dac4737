using System.Collections;
using System.Runtime.InteropServices;

namespace Rum.Cli;

/// <summary>
/// Makes this process another program: its id, its terminal and its parent stay, so signals and exit codes are the
/// program's own.
/// </summary>
internal static class ProcessImage
{
    private const int BrokenPipe = 13,
        FilesLimit = 7;

    /// <summary>
    /// Returns only when it can't be done, and then why. Of the variables those that are null stay as they are.
    /// </summary>
    public static string Replace(string[] words, IReadOnlyDictionary<string, string?> variables)
    {
        var all = new Dictionary<string, string>();
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
            all[(string)variable.Key] = (string?)variable.Value ?? "";
        foreach ((string name, string? value) in variables)
        {
            if (value is not null)
                all[name] = value;
        }
        // The runtime ignores it, and a program would inherit that.
        signal(BrokenPipe, 0);
        FastPath.Linux.ResourceLimits.SurviveFileSizeLimit(false);
        LimitFilesAsBefore();
        CoreDumps.Restore();
        execvpe(
            words[0],
            [.. words, null],
            [.. all.Select(static variable => $"{variable.Key}={variable.Value}"), null]
        );
        return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
    }

    // The runtime takes as many descriptors as it may have. What the limit was is what the parent's is.
    private static void LimitFilesAsBefore()
    {
        try
        {
            string parent = File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')[1];
            string[] words = File.ReadLines($"/proc/{parent}/limits")
                .First(static line => line.StartsWith("Max open files", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (
                !ulong.TryParse(words[3], out ulong soft)
                || getrlimit(FilesLimit, out Limit limit) != 0
                || soft > limit.Hard
            )
                return;
            limit.Soft = soft;
            setrlimit(FilesLimit, limit);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The parent is another user's, or gone.
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public ulong Soft,
            Hard;
    }

#pragma warning disable SYSLIB1054 // LibraryImport would need unsafe code in this room
    [DllImport("libc", SetLastError = true)]
    private static extern int execvpe(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string file,
        [MarshalAs(UnmanagedType.LPArray, ArraySubType = UnmanagedType.LPStr)] string?[] words,
        [MarshalAs(UnmanagedType.LPArray, ArraySubType = UnmanagedType.LPStr)] string?[] variables
    );

    [DllImport("libc")]
    private static extern int getrlimit(int resource, out Limit limit);

    [DllImport("libc")]
    private static extern int setrlimit(int resource, in Limit limit);

    [DllImport("libc")]
    private static extern nint signal(int number, nint handler);
#pragma warning restore SYSLIB1054
}
