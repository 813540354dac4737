using System.Diagnostics;

namespace Rum.Tests;

/// <summary>
/// Waits for a condition with a bound that a loaded machine keeps, and says which one didn't come about.
/// </summary>
internal static class Eventually
{
    // With thirty programs for each core the start of a silo of Orleans has taken more than a minute.
    internal static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20),
        PauseMax = TimeSpan.FromMilliseconds(500);

    // Looks take the processor from what they wait for: who has waited long may notice a little later.
    private const int PartOfTheWait = 16,
        PausePerLook = 4;

    public static async Task Async(Func<bool> condition, string what, Func<string>? state = null) =>
        await Async(() => Task.FromResult(condition()), what, state);

    /// <summary>As the others; <paramref name="patience"/> is for what takes minutes by itself.</summary>
    public static async Task Async(
        Func<Task<bool>> condition,
        string what,
        Func<string>? state = null,
        TimeSpan? patience = null
    )
    {
        TimeSpan bound = patience ?? Patience;
        var waited = Stopwatch.StartNew();
        for (TimeSpan begun = default; !await condition(); begun = waited.Elapsed)
        {
            Assert.True(
                waited.Elapsed < bound,
                $"Not within {bound.TotalSeconds} s: {what}. {(state is null ? "" : "Last seen:\n" + state())}"
            );
            TimeSpan look = waited.Elapsed - begun,
                part = waited.Elapsed / PartOfTheWait;
            long pause = Math.Clamp(Math.Max(part.Ticks, PausePerLook * look.Ticks), Pause.Ticks, PauseMax.Ticks);
            await Task.Delay(TimeSpan.FromTicks(Math.Max(look.Ticks, pause)));
        }
    }
}
