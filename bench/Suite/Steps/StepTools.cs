using System.Globalization;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>What all steps share: sets of layouts, and the text that programs take and print.</summary>
internal static class StepTools
{
    public static readonly BenchLayout[] Everywhere = [BenchLayout.One, BenchLayout.Split, BenchLayout.Free];

    public static readonly BenchLayout[] Pinned = [BenchLayout.One, BenchLayout.Split];

    public static readonly BenchLayout[] SplitOnly = [BenchLayout.Split];

    public static readonly BenchLayout[] OneOnly = [BenchLayout.One];

    public static readonly BenchLayout[] FreeOnly = [BenchLayout.Free];

    public static readonly string[] Transports = ["shm", "udp"];

    public static Dictionary<string, Sample> ByName(IEnumerable<JsonElement> printed) =>
        printed.ToDictionary(one => one.GetProperty("name").GetString()!, BenchContext.ToSample);

    public static bool OnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Any(directory => File.Exists(Path.Combine(directory, program)));

    public static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
