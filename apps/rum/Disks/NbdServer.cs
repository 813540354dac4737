using System.CommandLine;
using System.Globalization;
using Rum.Cli.Commands;
using Rum.Core;
using Rum.Core.Configuration;

namespace Rum.Cli.Disks;

/// <summary>The program rum-nbd (apps/disk/main.c), and the arguments that disks and swap share.</summary>
internal static class NbdServer
{
    private const long BytesMin = 1 << 20;
    private const long BytesMax = Layout.MaxSegmentSize - Layout.PageSize;
    private const int CopiesMax = 5;

    /// <summary>Replaces this process with the server.</summary>
    public static void Become(string[] arguments, string? machines, Dictionary<string, string?>? variables = null)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "rum-nbd");
        variables ??= [];
        variables["RUM_MACHINES"] = machines is null ? null : Path.GetFullPath(machines);
        // The server maps no remote memory.
        variables["RUM_CACHE"] = "1M";
        throw new CommandFailedException(
            ExitCode.Failed,
            $"cannot run {program}: {ProcessImage.Replace([program, .. arguments], variables)}; build it with make"
        );
    }

    /// <summary>The value of a size option in bytes; 0 if it is absent.</summary>
    public static long Bytes(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return 0;
        return
            ByteSize.TryParse(text, out long bytes)
            && bytes is >= BytesMin and <= BytesMax
            && bytes % Layout.PageSize == 0
            ? bytes
            : throw new CommandFailedException(
                ExitCode.Usage,
                $"{option.Name}: '{text}' is invalid; expected a multiple of 4K, at least 1M and below 16T"
            );
    }

    /// <summary>The value of a copies option; null if it is absent.</summary>
    public static int? Copies(ParseResult parsed, Option<int?> option) =>
        parsed.GetValue(option) is var copies and (null or (>= 1 and <= CopiesMax))
            ? copies
            : throw new CommandFailedException(ExitCode.Usage, $"{option.Name} must be 1 to {CopiesMax}");

    /// <summary>The flags of rum_alloc_segment.</summary>
    public static string Flags(int copies, bool sparse) => Text((copies << 8) | (sparse ? 1 : 0));

    public static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
