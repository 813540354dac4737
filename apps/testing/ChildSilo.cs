using System.Collections.Concurrent;
using System.Diagnostics;

namespace Rum.Testing;

/// <summary>A silo's process, which never outlives this one.</summary>
internal sealed class ChildSilo : IAsyncDisposable
{
    private const int LinesMax = 1000;

    // The shell becomes the silo. Its child stops it at the end of the input, which the kernel also closes when this
    // process is killed.
    private const string Script = """
        exec 3<&0
        { trap '' HUP TERM; read -r _ <&3; rm -f "$0"; kill $$; } > /dev/null 2>&1 &
        exec "$@" 3<&-
        """;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2),
        StopTimeout = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;
    private readonly Task _exited;

    public ChildSilo(SiloLaunch launch)
    {
        string[] arguments = ["-c", Script, launch.MachinesFile, SiloLaunch.Command, .. launch.Arguments];
        var start = new ProcessStartInfo("/bin/sh", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (string name in SiloLaunch.ForeignVariables)
            start.Environment.Remove(name);
        Launch = launch;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Keep;
        _process.ErrorDataReceived += Keep;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exited = WatchAsync();
    }

    public SiloLaunch Launch { get; }

    public string Log => string.Join('\n', _lines);

    /// <summary>False if it has exited instead.</summary>
    public async Task<bool> WaitUntilServingAsync(CancellationToken cancellation)
    {
        try
        {
            await Task.WhenAny(_serving.Task, _exited).WaitAsync(StartTimeout, cancellation).ConfigureAwait(false);
            return !_exited.IsCompleted;
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"The silo did not start within {StartTimeout.TotalSeconds} s. Its log:\n{Log}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.BaseStream.Dispose();
        await _exited.WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process.Kill();
        await _exited.ConfigureAwait(false);
        _process.Dispose();
        Launch.Dispose();
    }

    // After a crash, the shell's child must not wait until another process has the silo's id.
    private async Task WatchAsync()
    {
        await _process.WaitForExitAsync().ConfigureAwait(false);
        _process.StandardInput.BaseStream.Dispose();
    }

    private void Keep(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is null)
            return;
        _lines.Enqueue(line.Data);
        if (_lines.Count > LinesMax)
            _lines.TryDequeue(out _);
        if (line.Data.StartsWith("The silo runs at ", StringComparison.Ordinal))
            _serving.TrySetResult();
    }
}
