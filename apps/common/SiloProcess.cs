using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Cli;

/// <summary>A silo as a process of its own, started with this very program.</summary>
internal sealed class SiloProcess
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    private readonly Process _process;

    private SiloProcess(string name, string http, Process process)
    {
        Name = name;
        Http = http;
        _process = process;
    }

    public string Name { get; }

    public string Http { get; }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>The command that runs this very program.</summary>
    public static string[] Self =>
        // Under "dotnet rum.dll" the process is dotnet; under its own host it is rum.
        Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, Path.Combine(AppContext.BaseDirectory, "rum.dll")]
            : [Path.Combine(AppContext.BaseDirectory, "rum")];

    /// <summary><paramref name="wrapper"/>: a command that replaces itself by the silo's, such as nsenter.</summary>
    public static SiloProcess Start(string name, string http, IReadOnlyList<string> arguments, string[]? wrapper = null)
    {
        string[] command = [.. wrapper ?? [], .. Self, .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..]) { KillOnParentExit = true };
        // Settings of the caller's silo must not leak into these.
        foreach (
            string variable in start
                .Environment.Keys.Where(k => k.StartsWith("RUM_SILO_", StringComparison.Ordinal))
                .ToArray()
        )
            start.Environment.Remove(variable);
        return new SiloProcess(name, http, Process.Start(start)!);
    }

    /// <summary>Ends it at once, without a word to anybody.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    /// <summary>Asks it to stop, and kills it when it doesn't.</summary>
    public async Task StopAsync()
    {
        if (!_process.HasExited)
        {
            _process.Signal(PosixSignal.SIGTERM);
            using var patience = new CancellationTokenSource(StopPatience);
            try
            {
                await _process.WaitForExitAsync(patience.Token);
            }
            catch (OperationCanceledException)
            {
                Console.WriteLine($"{Name} did not stop within {StopPatience.TotalSeconds:0} s; killing it.");
                _process.Kill();
            }
        }
        _process.Dispose();
    }
}
