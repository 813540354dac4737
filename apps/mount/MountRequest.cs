using System.Globalization;

namespace Rum.Mount;

/// <summary>What <c>rum mount</c> was asked for. It passes that on to its server as arguments.</summary>
/// <param name="Copies">0 for the directory's own, or the cluster's.</param>
/// <param name="Machines">Null for RUM_MACHINES.</param>
internal sealed record MountRequest(string Name, string Path, bool Follows, int Copies, string? Machines)
{
    public static MountRequest Parse(ReadOnlySpan<string> words) =>
        new(
            words[0],
            words[1],
            bool.Parse(words[2]),
            int.Parse(words[3], CultureInfo.InvariantCulture),
            words[4] is "" ? null : words[4]
        );

    public string[] ToWords() =>
        [Name, Path, $"{Follows}", Copies.ToString(CultureInfo.InvariantCulture), Machines ?? ""];
}
