using Rum.Core.Council;

namespace Rum.Cli.Files;

/// <summary>A file on the silos, as a command line names it.</summary>
internal sealed record RemotePath(string Directory, string File)
{
    /// <summary>What marks it where a local path may stand too.</summary>
    public const string Prefix = "rum:";

    /// <summary>
    /// Splits DIRECTORY/FILE at its last slash, as SQLite's extension does, unless <paramref name="directory"/> is
    /// given. <paramref name="defaultFile"/> stands in for a file name that is missing.
    /// </summary>
    public static RemotePath Parse(string text, string? directory, string? defaultFile = null)
    {
        string path = WithoutPrefix(text);
        int slash = path.LastIndexOf('/');
        (string place, string file) =
            directory is not null ? (directory, path)
            : slash < 0 ? (path, "")
            : (path[..slash], path[(slash + 1)..]);
        file = file.Length > 0 ? file : defaultFile ?? "";
        return place.Length > 0 && file.Length > 0
            ? new(place, file)
            : throw new CommandFailedException(ExitCode.Usage, $"'{text}' names no file; expected DIRECTORY/FILE");
    }

    public static bool IsRemote(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    public static string WithoutPrefix(string text) =>
        IsRemote(text) && !Grant.IsAddress(text) ? text[Prefix.Length..] : text;

    public override string ToString() => $"{(Grant.IsAddress(Directory) ? "" : Prefix)}{Directory}/{File}";
}
