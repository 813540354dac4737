using System.Diagnostics;

namespace Rum.Bench;

/// <summary>Shell commands that undo a change to the system: on disposal, or when this process is killed.</summary>
internal sealed class SystemCleanup : IDisposable
{
    private readonly Process _shell;

    /// <summary>The commands find <paramref name="path"/> as $1.</summary>
    public SystemCleanup(string commands, string path) =>
        _shell = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", $"trap '' INT HUP TERM; read -r end\n{commands}", "cleanup", path])
            {
                RedirectStandardInput = true,
            }
        )!;

    /// <summary>Runs the commands and waits for them.</summary>
    public void Dispose()
    {
        _shell.StandardInput.Close();
        _shell.WaitForExit();
        _shell.Dispose();
    }
}
