using System.Runtime.ExceptionServices;

namespace Rum.Sqlite.Files;

/// <summary>A thread's wait for operations on a file. Most end at once, or within the time that it spins.</summary>
internal sealed class FileWait
{
    // More than can be begun: while they are, their ends must not look like the last one's.
    private const int Open = 1 << 30;

    [ThreadStatic]
    private static FileWait? t_mine;

    private readonly ManualResetEventSlim _ended = new();
    private int _left;
    private int _bytes;
    private RumException? _error;

    /// <summary>What operations are to call, with the wait as their state.</summary>
    public static RumFileCompletion Done { get; } =
        static (state, bytes, error) =>
        {
            var wait = (FileWait)state!;
            if (error is not null)
                Interlocked.CompareExchange(ref wait._error, error, null);
            wait._bytes = bytes;
            if (Interlocked.Decrement(ref wait._left) == 0)
                wait._ended.Set();
        };

    /// <summary>This thread's, for operations that it begins now.</summary>
    public static FileWait Begin()
    {
        FileWait wait = t_mine ??= new FileWait();
        wait._left = Open;
        return wait;
    }

    /// <summary>
    /// Waits until so many have ended, which are all that were begun. Returns the bytes of the last one.
    /// </summary>
    public int End(int begun = 1)
    {
        if (Interlocked.Add(ref _left, begun - Open) > 0)
        {
            _ended.Wait();
            _ended.Reset();
        }
        RumException? error = _error;
        _error = null;
        if (error is not null)
            ExceptionDispatchInfo.Throw(error);
        return _bytes;
    }
}
