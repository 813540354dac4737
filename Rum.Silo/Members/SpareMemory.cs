namespace Rum.Silo.Control;

/// <summary>
/// Decides how many bytes of pages a silo's machine can hold. The result falls at once, and rises only to what has
/// been possible for half a minute.
/// </summary>
/// <remarks>
/// The silo leaves a headroom free, which other programs can use while shards move. A job pages only when the same
/// measurement shows nothing free. So the silo gives way first, and does not grow while a job pages for that memory.
/// </remarks>
internal sealed class SpareMemory(long capacity)
{
    public const long CalmMs = 30_000;

    private readonly long _capacity = capacity;
    private (long SinceMs, long Least)? _calm;

    /// <summary>From 0 to the capacity.</summary>
    public long Bytes { get; private set; } = capacity;

    /// <summary>The free bytes before memory is short; negative when it is.</summary>
    public long Slack { get; private set; }

    /// <param name="nowMs">A monotonic time.</param>
    /// <param name="limit">The memory of the machine or cgroup.</param>
    /// <param name="free">What a job could still take of it.</param>
    /// <param name="held">What the silo's pages take of it.</param>
    public void Observe(long nowMs, long limit, long free, long held)
    {
        long headroom = Math.Min(limit / 16, _capacity / 4),
            step = headroom / 4,
            possible = held + free - headroom;
        Slack = free - headroom - (2 * step);
        long wanted = Math.Clamp(possible - step, 0, _capacity);
        if (possible < Bytes)
            Bytes = wanted;
        if (Bytes == _capacity || wanted < Math.Min(_capacity, Bytes + (2 * step)))
        {
            _calm = null;
            return;
        }
        _calm = (_calm?.SinceMs ?? nowMs, Math.Min(_calm?.Least ?? wanted, wanted));
        if (nowMs - _calm.Value.SinceMs >= CalmMs)
            (Bytes, _calm) = (_calm.Value.Least, null);
    }
}
