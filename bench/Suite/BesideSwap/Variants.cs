namespace Rum.Bench;

/// <summary>Where a workload's memory goes. The names are parts of figures' names.</summary>
internal static class Variants
{
    public const string Local = "local",
        Swap = "swap",
        Blocks = "blocks",
        Other = "other",
        Rum = "rum",
        OtherNetwork = "other-network",
        Network = "network";

    /// <summary>In the order of their turns.</summary>
    public static readonly string[] All = [Local, Swap, Blocks, Other, Rum, OtherNetwork, Network];

    /// <summary>The values of <c>--variants</c>; without any, the usual ones.</summary>
    public static string[] Parse(IEnumerable<string> values, bool hasOther)
    {
        string[] chosen = [.. values.SelectMany(static value => value.Split(',', StringSplitOptions.TrimEntries))];
        if (chosen.Length == 0)
            return [.. All.Where(variant => variant != OtherNetwork && (hasOther || variant != Other))];
        if (chosen.Except(All).FirstOrDefault() is { } unknown)
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--variants: \"{unknown}\" is unknown; choose from {string.Join(", ", All)}"
            );
        if (chosen.Any(IsOther) == hasOther)
            return chosen;
        throw new CommandFailedException(
            ExitCode.Usage,
            hasOther
                ? "--against needs \"other\" or \"other-network\" among the --variants"
                : $"--variants {chosen.First(IsOther)} needs --against DIRECTORY"
        );
    }

    /// <summary>Whether it runs on the build that <c>--against</c> names.</summary>
    public static bool IsOther(string variant) => variant is Other or OtherNetwork;

    public static bool CrossesLink(string variant) => variant is Network or OtherNetwork;
}
