namespace Rum.Cli.Output;

/// <summary>Counts in messages.</summary>
internal static class Plural
{
    /// <summary>"1 silo" or "2 silos", for a noun whose plural adds an s.</summary>
    public static string Of(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
