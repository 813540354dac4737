using System.Collections.Concurrent;
using System.Text;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>
/// Writes to and closes the job's stderr files, and writes its report. The pager's own thread must not: a process that
/// faults inside read or write holds the lock of its pipe, terminal or file until the pager has resolved the fault. Any
/// thread.
/// </summary>
internal sealed unsafe class StderrThread : IDisposable
{
    private const int StackBytes = 256 << 10,
        PipeBytes = 4096,
        LinesMax = 256,
        ReaderWaitMs = 200,
        CallerWaitMs = 1000;

    // At most LinesMax lines, and one close for each open file.
    private readonly BlockingCollection<Task> _work = [];
    private volatile Task _late = Task.CompletedTask;

    internal StderrThread() => new Thread(Run, StackBytes) { IsBackground = true, Name = "rum-stderr" }.Start();

    /// <summary>Waits briefly, so that the line normally precedes the process's exit.</summary>
    internal void WriteLine(int file, string line)
    {
        if (_work.Count < LinesMax)
            Await(() => Write(file, Encoding.UTF8.GetBytes(line + "\n")));
    }

    /// <summary>Replaces a file's text. Without waiting, it is skipped while other work is queued.</summary>
    /// <returns>Why it failed, if it waited for that.</returns>
    internal string? WriteFile(string path, string text, bool waits)
    {
        string? failure = null;
        if (waits)
            Await(Replace);
        else if (_work.Count == 0)
            _work.Add(new(Replace));
        return waits ? failure : null;

        void Replace()
        {
            try
            {
                File.WriteAllText(path, text + "\n");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                failure = e.Message;
            }
        }
    }

    internal void Close(int file) => _work.Add(new(() => PagerNative.Close(file)));

    /// <summary>Waits briefly for the last lines.</summary>
    public void Dispose()
    {
        _late = Task.CompletedTask;
        Await(static () => { });
    }

    // The rest is dropped if the reader has stalled.
    private static void Write(int file, byte[] text)
    {
        pollfd room = new() { fd = file, events = Polling.POLLOUT };
        fixed (byte* bytes = text)
        {
            nint written = 1;
            for (int at = 0; at < text.Length && written > 0; at += (int)written)
                written =
                    Polling.poll(&room, 1, ReaderWaitMs) > 0
                        ? Descriptors.write(file, bytes + at, (nuint)Math.Min(text.Length - at, PipeBytes))
                        : 0;
        }
    }

    private void Await(Action action)
    {
        var task = new Task(action);
        _work.Add(task);
        if (_late.IsCompleted && !task.Wait(CallerWaitMs))
            _late = task;
    }

    private void Run()
    {
        foreach (Task task in _work.GetConsumingEnumerable())
            task.RunSynchronously();
    }
}
