namespace Rum.Bench;

/// <summary>Where a workload's memory goes. The names are parts of figures' names.</summary>
internal static class Variants
{
    public const string Local = "local",
        Swap = "swap",
        Blocks = "blocks",
        Other = "other",
        Rum = "rum",
        Network = "network";

    /// <summary>In the order of their turns.</summary>
    public static readonly string[] All = [Local, Swap, Blocks, Other, Rum, Network];

    /// <summary>The values of <c>--variants</c>; without any, all that <c>--against</c> allows.</summary>
    public static string[] Parse(IEnumerable<string> values, bool hasOther)
    {
        string[] chosen = [.. values.SelectMany(static value => value.Split(',', StringSplitOptions.TrimEntries))];
        if (chosen.Length == 0)
            return [.. All.Where(variant => hasOther || variant != Other)];
        if (chosen.Except(All).FirstOrDefault() is { } unknown)
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--variants: \"{unknown}\" is unknown; choose from {string.Join(", ", All)}"
            );
        if (chosen.Contains(Other) == hasOther)
            return chosen;
        throw new CommandFailedException(
            ExitCode.Usage,
            hasOther ? "--against needs \"other\" among the --variants" : "--variants other needs --against DIRECTORY"
        );
    }
}
