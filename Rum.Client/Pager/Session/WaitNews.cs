namespace Rum.Pager.Session;

/// <summary>
/// When to say that pages are waited for: at once, then ever more rarely, for each place where they are; and when that
/// is over. The pager notes each second of waiting, the control thread looks whether none came any more. Any thread.
/// </summary>
internal sealed class WaitNews
{
    private const long SecondNs = 1_000_000_000;
    private const long EveryNsMax = 64 * SecondNs;

    // The pager notes what waits about each second, a busy machine later.
    private const long OverNs = 4 * SecondNs;

    private readonly Dictionary<string, Wait> _waits = [];

    /// <summary>Whether a page that is waited for is worth a line.</summary>
    public bool IsDue(string place, long waitedNs, long nowNs)
    {
        lock (_waits)
        {
            if (!_waits.TryGetValue(place, out Wait wait))
                wait = new Wait(nowNs - waitedNs, nowNs, nowNs, 0);
            bool due = nowNs >= wait.NextNs;
            long every = due ? Math.Clamp(wait.EveryNs * 2, SecondNs, EveryNsMax) : wait.EveryNs;
            _waits[place] = wait with { SeenNs = nowNs, EveryNs = every, NextNs = due ? nowNs + every : wait.NextNs };
            return due;
        }
    }

    /// <summary>A line for each place of which no page is waited for any more.</summary>
    public string[] Over(long nowNs)
    {
        lock (_waits)
        {
            string[] over =
            [
                .. _waits.Where(wait => nowNs - wait.Value.SeenNs >= OverNs).Select(static wait => wait.Key),
            ];
            string[] lines =
            [
                .. over.Select(place =>
                    $"rum: pages on {place} are available again, after "
                    + $"{(_waits[place].SeenNs - _waits[place].SinceNs) / 1e9:F0} s"
                ),
            ];
            foreach (string place in over)
                _waits.Remove(place);
            return lines;
        }
    }

    private readonly record struct Wait(long SinceNs, long SeenNs, long NextNs, long EveryNs);
}
