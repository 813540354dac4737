namespace Rum.Pager.Session;

/// <summary>
/// The flushes of a process that exits. They are awaited as a page fault is, and each that fails or is abandoned is
/// reported.
/// </summary>
/// <param name="progress">Changes whenever a flush advances.</param>
/// <param name="stall">How long it may stay the same.</param>
/// <param name="stalled">Called after that time, once; the wait then has no limit. Null: the wait ends instead.</param>
internal sealed class ExitFlush(Func<long> progress, TimeSpan stall, Action? stalled = null)
{
    // Time is counted in waits, so a process that was suspended does not give up when it resumes.
    private const int WaitsPerStall = 20;

    // Fewer than the pager has command slots.
    private const int RunningMax = 32;

    private readonly object _lock = new();
    private readonly List<Part> _parts = [];
    private int _running;

    /// <summary><paramref name="post"/> runs work on another thread.</summary>
    internal void Add(string what, Action<Action> post, Action flush) => _parts.Add(new(what, post, flush));

    /// <summary>Returns a message for each loss.</summary>
    internal string[] Run()
    {
        lock (_lock)
        {
            long seen = progress();
            bool isEndless = false;
            for (int next = 0, idle = 0; next < _parts.Count || _running > 0; )
            {
                if (idle >= WaitsPerStall && !isEndless)
                {
                    if (stalled is null)
                        break;
                    stalled();
                    isEndless = true;
                }

                // A flush that waits for its silo must not hold up those of other silos.
                if (next < _parts.Count && _running < (idle > 0 ? RunningMax : 1))
                {
                    Start(_parts[next++]);
                    continue;
                }

                bool hasEnded = Monitor.Wait(_lock, stall / WaitsPerStall);
                long now = progress();
                (idle, seen) = (hasEnded || now != seen ? 0 : idle + 1, now);
            }

            string timeout = $"the silos acknowledged nothing for {stall.TotalSeconds:F0} s. Check 'rum status'.";
            return
            [
                .. from part in _parts
                where !part.IsFlushed
                select $"rum: {part.What} could not be flushed at exit, so changes since the last flush may be lost: "
                    + (part.Failure ?? timeout),
            ];
        }
    }

    private void Start(Part part)
    {
        _running++;
        try
        {
            part.Post(() => Flush(part));
        }
        catch (InsufficientMemoryException noThread)
        {
            End(part, noThread.Message);
        }
    }

    private void Flush(Part part)
    {
        try
        {
            part.Flush();
            End(part, null);
        }
        catch (Exception failure)
        {
            End(part, failure.Message);
        }
    }

    private void End(Part part, string? failure)
    {
        lock (_lock)
        {
            (part.IsFlushed, part.Failure) = (failure is null, failure);
            _running--;
            Monitor.Pulse(_lock);
        }
    }

    private sealed record Part(string What, Action<Action> Post, Action Flush)
    {
        internal bool IsFlushed { get; set; }

        internal string? Failure { get; set; }
    }
}
