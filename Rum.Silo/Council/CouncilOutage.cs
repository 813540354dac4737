using System.Diagnostics;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>Waits out an election or a busy leader, for work that has begun and whose outcome must be known.</summary>
internal static class CouncilOutage
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Asks until there is an answer, and reports the wait once. If it gives up, the answer is null and the last cause
    /// is returned.
    /// </summary>
    public static async Task<(CouncilAnswer? Answer, string Why)> AskAsync(
        Func<Task<(CouncilAnswer? Answer, string Why)>> tryAsk,
        Action<string> notice,
        CancellationToken cancellation
    )
    {
        long begun = Stopwatch.GetTimestamp();
        for (bool first = true; ; first = false)
        {
            (CouncilAnswer? answer, string why) = await tryAsk();
            if (answer is not null || Stopwatch.GetElapsedTime(begun) >= WaitMax)
                return (answer, why);
            if (first)
                notice($"the council does not answer; waiting up to {WaitMax.TotalSeconds:0} s: {why}");
            await Task.Delay(Pause, cancellation);
        }
    }
}
