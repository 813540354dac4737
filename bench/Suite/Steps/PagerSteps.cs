using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>One pager engine against two, by turns, on the baseline transport.</summary>
internal static class PagerSteps
{
    private static readonly (string, string)[] s_one = [("RUM_PAGERS", "1")],
        s_two = [("RUM_PAGERS", "2")],
        s_onLoad = [("RUM_PAGERS", "auto"), ("DOTNET_PROCESSOR_COUNT", "4")];

    public static IEnumerable<BenchStep> All() =>
        [
            Compare("pagers.shared", "read", threads: 2, ["--mib", "256"], ("two", s_two)),
            // Each thread has one extent, and so one engine.
            Compare("pagers.apart", "read", threads: 2, ["--mib", "128", "--apart"], ("two", s_two)),
            Compare("pagers.scan", "scan", threads: 2, ["--mib", "128"], ("two", s_two)),
            // What a single thread pays because a second engine could start.
            Compare("pagers.single", "read", threads: 1, ["--mib", "256"], ("auto", s_onLoad)),
        ];

    private static BenchStep Compare(
        string name,
        string pattern,
        int threads,
        string[] arguments,
        (string Name, (string, string)[] Settings) other
    )
    {
        (string first, string second) = ($"{name}.one", $"{name}.{other.Name}");
        return new BenchStep([first, second], FreeOnly, 1, (context, layout) =>
        {
            BenchProgram Program((string, string)[] settings)
            {
                int touches = (pattern == "scan" ? 10 : 1) * Touches / 2;
                BenchProgram fault = FaultProgram(context, layout, pattern, "floor", threads, Handler, touches);
                return new([.. fault.Command, .. arguments], [.. fault.Environment, ("RUM_CACHE", "32M"), .. settings]);
            }
            return BenchTurns.Take(context, [(first, () => Program(s_one)), (second, () => Program(other.Settings))]);
        }) { Of = figure => figure == second ? first : null, RatioOfRates = true };
    }
}
