namespace Rum.Grains.Tests.Maps;

/// <summary>One recorded call on a key. Each write stores a value of its own, and 0 stands for an absent key.</summary>
/// <param name="Start">When it was called.</param>
/// <param name="End">When it returned; <see cref="Never"/> if its outcome is unknown.</param>
/// <param name="Text">What it was, for a failure's message.</param>
/// <param name="Step">The value after it, given the value before; null if its result contradicts that.</param>
internal sealed record Operation(long Start, long End, string Text, Func<long, long?> Step)
{
    public const long Never = long.MaxValue;

    public static Operation Get(long start, long end, long read) =>
        new(start, end, $"get = {read}", now => now == read ? now : null);

    public static Operation Set(long start, long end, long value) => new(start, end, $"set {value}", _ => value);

    /// <summary>A value of 0 removes. An unknown outcome counts as success, since it may also never happen.</summary>
    public static Operation Swap(long start, long end, long expected, long value, bool swapped) =>
        new(start, end, $"swap {expected} to {value} = {swapped}", now => (now == expected) != swapped ? null
            : swapped ? value
            : now);

    public static Operation Remove(long start, long end, bool existed) =>
        new(start, end, $"remove = {existed}", now => now != 0 == existed ? 0 : null);
}
