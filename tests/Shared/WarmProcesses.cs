using System.Collections.Concurrent;
using System.Diagnostics;

namespace Rum.Tests;

/// <summary>
/// A pool of <c>rum</c> processes that run one command after another, through <see cref="StartupHook"/>. Loading and
/// compiling code is most of the CPU time of a command, and of a silo that lives for seconds.
/// </summary>
internal sealed class WarmProcesses
{
    private const int IdleMax = 8;

    // Each exits when its input closes, which it does when the test process exits.
    private readonly ConcurrentStack<Process> _idle = [];

    /// <summary>Starts a process that may be given to a pool later. It waits for <see cref="Send"/>.</summary>
    public static Process Start()
    {
        ProcessStartInfo start = TestProcess.Describe("dotnet", [RumProcess.Program], []);
        start.Environment[StartupHook.Variable] = typeof(StartupHook).Assembly.Location;
        return CrashDumps.Start(start);
    }

    /// <summary>Begins a command with these variables; null or empty leaves one unset.</summary>
    public static void Send(Process rum, string[] arguments, string? machines, string? key, string? plane = null)
    {
        string directory = CrashDumps.CreateFolder() ?? Environment.CurrentDirectory;
        rum.StandardInput.WriteLine(StartupHook.Request(directory, machines ?? "", key ?? "", plane ?? "", arguments));
    }

    /// <summary>Splits a line of output. The exit code is null unless a command's output ends with this line.</summary>
    public static (string Text, int? Exit) Parse(string line) =>
        line.Split(StartupHook.End) is [string text, string exit] ? (text, int.Parse(exit, null)) : (line, null);

    /// <summary>Null if no process is idle.</summary>
    public Process? Take()
    {
        while (_idle.TryPop(out Process? rum))
        {
            if (!rum.HasExited)
                return rum;
            rum.Dispose();
        }
        return null;
    }

    /// <summary>Takes over a process whose command has ended.</summary>
    public void Give(Process rum)
    {
        if (_idle.Count < IdleMax)
        {
            _idle.Push(rum);
            return;
        }
        rum.Kill();
        rum.Dispose();
    }
}
