using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// rum-s3, by turns with a plain web server that checks the same signatures and keeps files in memory.
/// </summary>
internal static class S3Steps
{
    private const string S3Program = "rum-s3";

    private const string S3Prefix = "s3.";

    private const string PlainPrefix = "s3.plain.";

    private const string MemoryDirectory = "/dev/shm";

    private static readonly string[] S3Sizes = ["put.4k.16", "get.4k.16", "put.1m", "get.1m", "put.64m", "get.64m"];

    public static IEnumerable<BenchStep> All() =>
        [
            new(
                [
                    .. S3Sizes.Select(static name => S3Prefix + name),
                    .. S3Sizes.Select(static name => PlainPrefix + name),
                    "s3.list",
                ],
                FreeOnly,
                1,
                S3
            )
            {
                Of = static name =>
                    name.StartsWith(PlainPrefix, StringComparison.Ordinal) || name == "s3.list"
                        ? null
                        : PlainPrefix + name[S3Prefix.Length..],
                RatioOfRates = true,
                Missing = static () =>
                    Directory.Exists(MemoryDirectory)
                        ? null
                        : $"there is no {MemoryDirectory} for the plain server's files",
            },
        ];

    private static Dictionary<string, Sample> S3(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "3G");
        string files = Directory
            .CreateDirectory(Path.Combine(MemoryDirectory, $"rum-bench-{Environment.ProcessId}"))
            .FullName;
        try
        {
            return ByName(
                context.RunProgram(
                    context.Server(S3Program),
                    ["bench", "--machines", silo.MachinesFile, "--directory", files]
                )
            );
        }
        finally
        {
            Directory.Delete(files, recursive: true);
        }
    }
}
