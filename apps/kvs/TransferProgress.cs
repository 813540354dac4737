namespace Rum.Kvs;

/// <summary>Counts keys, and prints a line to stderr every two seconds.</summary>
internal sealed class TransferProgress(string step)
{
    private const int IntervalMs = 2000;

    private long _nextMs = Environment.TickCount64 + IntervalMs;

    public long Keys { get; private set; }

    /// <summary>One more key; <paramref name="total"/> is 0 while unknown.</summary>
    public void Add(long total)
    {
        Keys++;
        if (Environment.TickCount64 < _nextMs)
            return;
        _nextMs = Environment.TickCount64 + IntervalMs;
        Console.Error.WriteLine(total > 0 ? $"{step} {Keys} of {total} keys" : $"{step} {Keys} keys");
    }
}
