namespace Rum.Silo.Logging;

/// <summary>
/// Hands log lines to a thread that writes them, so that a slow reader blocks nobody else. Lines that do not fit, or
/// cannot be written, are dropped and counted. Any thread.
/// </summary>
internal sealed class LogQueue : IDisposable
{
    /// <summary>The most characters that wait.</summary>
    public const int CharsMax = 1 << 20;

    private static readonly TimeSpan DrainMax = TimeSpan.FromSeconds(1);

    private static long s_dropped;

    private readonly Queue<string> _lines = new();
    private readonly Func<string, bool> _write;
    private readonly Func<long, string> _notice;
    private readonly Thread _thread;
    private int _chars;
    private long _unreported;
    private bool _ends;

    /// <summary>Starts the thread.</summary>
    /// <param name="write">Writes a line, and may block. False: the line is lost.</param>
    /// <param name="notice">Makes the line that reports so many dropped ones.</param>
    public LogQueue(Func<string, bool> write, Func<long, string> notice)
    {
        (_write, _notice) = (write, notice);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-log" };
        _thread.Start();
    }

    /// <summary>Lines that this process has dropped.</summary>
    public static long Dropped => Interlocked.Read(ref s_dropped);

    public void Add(string line)
    {
        lock (_lines)
        {
            if (_chars + line.Length > CharsMax)
            {
                Drop();
                return;
            }
            _chars += line.Length;
            _lines.Enqueue(line);
            Monitor.Pulse(_lines);
        }
    }

    /// <summary>Writes what waits, for a second at most.</summary>
    public void Dispose()
    {
        lock (_lines)
        {
            _ends = true;
            Monitor.Pulse(_lines);
        }
        _thread.Join(DrainMax);
    }

    private void Drop()
    {
        Interlocked.Increment(ref _unreported);
        Interlocked.Increment(ref s_dropped);
    }

    private void Run()
    {
        while (Next() is { } line)
        {
            if (!_write(line))
                Drop();
            else if (
                Volatile.Read(ref _chars) == 0
                && Interlocked.Read(ref _unreported) is > 0 and long dropped
                && _write(_notice(dropped))
            )
                Interlocked.Add(ref _unreported, -dropped);
        }
    }

    private string? Next()
    {
        lock (_lines)
        {
            while (_lines.Count == 0 && !_ends)
                Monitor.Wait(_lines);
            if (_lines.TryDequeue(out string? line))
                _chars -= line.Length;
            return line;
        }
    }
}
