using Rum.Cli;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// The process behind a mount: <c>rum --mount-server KIND ...</c>. It parses no command line, which would cost each job
/// and mount time and memory.
/// </summary>
internal static unsafe class MountServer
{
    public const string Option = "--mount-server",
        Named = "named";

    /// <summary>RUM_FAULT_TIMEOUT, which the session has checked; zero for none.</summary>
    public static TimeSpan FaultTimeout =>
        TimeSpanText.TryParse(Environment.GetEnvironmentVariable("RUM_FAULT_TIMEOUT") ?? "", out TimeSpan time)
            ? time
            : default;

    /// <summary>Returns the exit code.</summary>
    public static int Run(string kind, string[] words)
    {
        try
        {
            CoreDumps.Forbid("rum");
            if (kind == Named)
                NamedMount.Serve(MountRequest.Parse(words), Detach);
            else
                JobMount.Serve(isDevShm: kind == "shm");
            return ExitCode.Ok;
        }
        catch (Exception failure) when (Explain(failure) is { } explained)
        {
            StandardStreams.WriteError($"rum: {explained.Message}");
            return explained.ExitCode;
        }
    }

    /// <summary>The exit code and message for an expected failure; otherwise null.</summary>
    public static CommandFailedException? Explain(Exception failure) =>
        failure switch
        {
            CommandFailedException known => known,
            RumUnavailableException => new(ExitCode.NoSilo, failure.Message),
            ArgumentException or RumConfigurationException => new(ExitCode.Usage, failure.Message),
            IOException or UnauthorizedAccessException => new(ExitCode.Failed, failure.Message),
            _ => null,
        };

    /// <summary>
    /// For the calling thread and all that it starts. When they need memory, the kernel then waits for no write-back,
    /// which only they could finish. Without the privilege for this, the kernel still waits for none of FUSE.
    /// </summary>
    public static void BecomeFlusher()
    {
        LibC.prctl(LibC.PR_SET_IO_FLUSHER, 1, 0, 0, 0);
        fixed (byte* name = "rum-mount"u8)
            LibC.prctl(LibC.PR_SET_NAME, (nint)name, 0, 0, 0);
    }

    // The command that has started this process waits for a line.
    private static void Detach()
    {
        LibC.setsid();
        MountLog.Detach();
        StandardStreams.TryWrite(StandardStreams.Output, "\n", -1);
    }
}
