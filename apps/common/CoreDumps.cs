using System.Runtime.InteropServices;

namespace Rum.Cli;

/// <summary>
/// Keeps this process out of core dumps. Tokens, passwords and TLS keys pass through the environment, the managed heap
/// and others' libraries, so no part of its memory is known to be without them.
/// </summary>
/// <remarks>
/// Not by PR_SET_DUMPABLE: that also takes /proc/self/mem and pagemap from the pager of an ordinary user.
/// </remarks>
internal static class CoreDumps
{
    /// <summary>"on" leaves dumps as the system has them.</summary>
    public const string Variable = "RUM_CORE_DUMPS";

    private const int CoreLimit = 4;
    private const string Filter = "/proc/self/coredump_filter";

    private static (Limit Limit, string? Filter)? _before;

    /// <summary>Children inherit it. <paramref name="program"/> is who warns.</summary>
    public static void Forbid(string program)
    {
        string? said = Environment.GetEnvironmentVariable(Variable);
        if (said == "on")
            return;
        if (said is not (null or "" or "off"))
            throw new CommandFailedException(ExitCode.Usage, $"{Variable} is '{said}'; expected on or off");
        // The runtime has read it before any code of ours ran.
        if (IsSet("DOTNET_DbgEnableMiniDump") || IsSet("COMPlus_DbgEnableMiniDump"))
            Console.Error.WriteLine(
                $"{program}: DbgEnableMiniDump is set, so a crash writes a dump that contains keys and "
                    + $"passwords; unset it, or confirm with {Variable}=on"
            );
        _ = getrlimit(CoreLimit, out Limit limit);
        _ = setrlimit(CoreLimit, limit with { Soft = 0 });
        // A dump that is piped to a program heeds no limit: it then has registers, and no memory.
        _before = (limit, ExchangeFilter("0"));
    }

    /// <summary>Takes it back, before this process becomes somebody else's program.</summary>
    public static void Restore()
    {
        if (_before is not var (limit, filter))
            return;
        _ = setrlimit(CoreLimit, limit);
        if (filter is not null)
            _ = ExchangeFilter(filter);
    }

    private static bool IsSet(string variable) =>
        Environment.GetEnvironmentVariable(variable) is not (null or "" or "0");

    /// <summary>Returns what it was; null: this kernel or sandbox has none.</summary>
    private static string? ExchangeFilter(string filter)
    {
        try
        {
            string before = "0x" + File.ReadAllText(Filter).Trim();
            File.WriteAllText(Filter, filter);
            return before;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private readonly record struct Limit(ulong Soft, ulong Hard);

#pragma warning disable SYSLIB1054 // LibraryImport would need unsafe code in this room
    [DllImport("libc")]
    private static extern int getrlimit(int resource, out Limit limit);

    [DllImport("libc")]
    private static extern int setrlimit(int resource, in Limit limit);
#pragma warning restore SYSLIB1054
}
