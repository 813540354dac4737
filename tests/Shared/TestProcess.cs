using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Rum.Tests;

/// <summary>A process beside the tests, which read what it says and write lines to it; killed when disposed.</summary>
internal abstract partial class TestProcess : IDisposable
{
    private const int Terminate = 15,
        Continue = 18,
        Stop = 19;

    private readonly Process _process;
    private bool _disposed;
    private readonly string _name;
    private readonly ConcurrentQueue<string> _output = [],
        _errors = [],
        _all = [];

    /// <summary>
    /// Starts a program with these variables added to the environment; its standard streams are taken over.
    /// </summary>
    protected TestProcess(
        string program,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>> environment
    )
        : this(CrashDumps.Start(Describe(program, arguments, environment)), [program, .. arguments]) { }

    /// <summary>Takes over a process that runs this command, and whose output nobody is reading.</summary>
    protected TestProcess(Process process, IEnumerable<string> command)
    {
        _name = string.Join(' ', command.Select(Path.GetFileName));
        _process = process;
        _process.OutputDataReceived += KeepOutput;
        _process.ErrorDataReceived += KeepError;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>A line of either stream, or null when a stream closes.</summary>
    protected event Action<string?>? LineRead;

    /// <summary>What it said on both streams, as it came.</summary>
    public string Said => string.Join('\n', _all);

    /// <summary>Its process id.</summary>
    public int Id => _process.Id;

    protected IEnumerable<string> SaidLines => _all;

    protected string StandardOutput => string.Join('\n', _output);

    protected string StandardError => string.Join('\n', _errors);

    public bool HasExited => _process.HasExited;

    /// <summary>How tests start a program: with these variables added, and its standard streams taken over.</summary>
    public static ProcessStartInfo Describe(
        string program,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>> environment
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("RUM_MACHINES");
        // Ends on purpose must not fill the disk.
        start.Environment["DOTNET_DbgEnableMiniDump"] = "0";
        start.Environment.Remove("RUM_SILO_PLANE");
        if (TestPlane.Setting is { } plane)
            start.Environment["RUM_SILO_PLANE"] = plane;
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        return start;
    }

    /// <summary>Waits for its end: the exit code.</summary>
    public async Task<int> ExitAsync(int secondsMax = 180)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(secondsMax));
        try
        {
            await _process.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{_name} did not end within {secondsMax} s; it said:\n{Said}");
        }
        return _process.ExitCode;
    }

    /// <summary>Waits until it has said something, on either stream.</summary>
    public async Task SaysAsync(string text)
    {
        // Its last lines may come after its end is seen.
        await Eventually.Async(() => Said.Contains(text) || _process.HasExited, $"'{text}' from {_name}", () => Said);
        if (!Said.Contains(text))
            await ExitAsync();
        Assert.True(Said.Contains(text), $"{_name} ended without saying '{text}', but:\n{Said}");
    }

    /// <summary>A line into its input.</summary>
    public void Say(string line)
    {
        _process.StandardInput.WriteLine(line);
        _process.StandardInput.Flush();
    }

    /// <summary>Bytes into its input. Returns when it has read all but a pipe's capacity of them.</summary>
    public async Task FeedAsync(ReadOnlyMemory<byte> bytes)
    {
        await _process.StandardInput.BaseStream.WriteAsync(bytes);
        await _process.StandardInput.BaseStream.FlushAsync();
    }

    /// <summary>Closes its input and returns its exit code.</summary>
    public Task<int> EndAsync()
    {
        _process.StandardInput.Close();
        return ExitAsync();
    }

    /// <summary>SIGTERM, then its exit code.</summary>
    public Task<int> StopAsync(int secondsMax = 180)
    {
        Assert.Equal(0, Kill(_process.Id, Terminate));
        return ExitAsync(secondsMax);
    }

    /// <summary>Sends SIGTERM to the calling process.</summary>
    public static void TerminateSelf() => _ = Kill(Environment.ProcessId, Terminate);

    /// <summary>SIGKILL: no farewell. Its exit code, which is another if it ended by itself.</summary>
    public Task<int> KillAsync()
    {
        _process.Kill();
        return ExitAsync();
    }

    /// <summary>Stops it in its tracks; whoever disposes the result lets it go on.</summary>
    public IDisposable Stall()
    {
        Assert.Equal(0, Kill(_process.Id, Stop));
        // kill returns when the signal is sent; the threads of the process go on until each has seen it.
        Assert.True(
            SpinWait.SpinUntil(HasStopped, Eventually.Patience),
            $"not all threads of the stalled {_name} stop"
        );
        return new Stalled(_process.Id);
    }

    /// <summary>The same for descendants of the test, some of which may have exited.</summary>
    public static IDisposable StallAll(int[] processes)
    {
        Array.ForEach(processes, static process => _ = Kill(process, Stop));
        return new Stalled(processes);
    }

    public void Dispose()
    {
        // A test that fails between two processes disposes the first one again: that must not hide why.
        if (_disposed)
            return;
        _disposed = true;
        if (!_process.HasExited)
            _process.Kill();
        // With a bound it waits for the process alone: without, also for the end of what it said, which a child of its
        // may never close.
        _process.WaitForExit(Eventually.Patience);
        _process.Dispose();
    }

    /// <summary>Gives up the process, which keeps running, in place of <see cref="Dispose"/>.</summary>
    protected Process Release()
    {
        _disposed = true;
        _process.CancelOutputRead();
        _process.CancelErrorRead();
        _process.OutputDataReceived -= KeepOutput;
        _process.ErrorDataReceived -= KeepError;
        return _process;
    }

    private void KeepOutput(object sender, DataReceivedEventArgs line) => Keep(_output, line.Data);

    private void KeepError(object sender, DataReceivedEventArgs line) => Keep(_errors, line.Data);

    private void Keep(ConcurrentQueue<string> stream, string? line)
    {
        if (line is not null)
        {
            stream.Enqueue(line);
            _all.Enqueue(line);
        }
        LineRead?.Invoke(line);
    }

    private bool HasStopped() =>
        Directory
            .EnumerateDirectories($"/proc/{_process.Id}/task")
            .All(task =>
            {
                try
                {
                    // "tid (name) state": the name may itself hold brackets.
                    string stat = File.ReadAllText(Path.Combine(task, "stat"));
                    return stat[(stat.LastIndexOf(')') + 2)..].StartsWith('T');
                }
                catch (IOException)
                {
                    return true; // It has ended.
                }
            });

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);

    private sealed class Stalled(params int[] processes) : IDisposable
    {
        public void Dispose() => Array.ForEach(processes, static process => _ = Kill(process, Continue));
    }
}
