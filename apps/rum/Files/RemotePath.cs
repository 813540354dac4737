using Rum.Core.Council;

namespace Rum.Cli.Files;

/// <summary>A file or folder on the silos, as a command line names it.</summary>
/// <param name="File">Its path in the directory; empty for the directory itself.</param>
internal sealed record RemotePath(string Directory, string File)
{
    /// <summary>What marks it where a local path may stand too.</summary>
    public const string Prefix = "rum:";

    /// <summary>Whether slashes in <see cref="File"/> are part of one name.</summary>
    public bool IsLiteral { get; private init; }

    /// <summary>
    /// Splits DIRECTORY/FILE, unless <paramref name="directory"/> is given. <paramref name="defaultFile"/> stands in
    /// for a file name that is missing.
    /// </summary>
    public static RemotePath Parse(string text, string? directory, string? defaultFile = null)
    {
        string path = WithoutPrefix(text);
        if (
            defaultFile is not null
            && (directory is null ? path.EndsWith('/') || !path.Contains('/') : path.Length == 0)
        )
            path = directory is null ? $"{path.TrimEnd('/')}/{defaultFile}" : defaultFile;
        RemotePath found = directory is null
            ? Split(path, path.LastIndexOf('/'))
            : new(directory, path) { IsLiteral = true };
        return found.Directory.Length > 0 && found.File.Length > 0
            ? found
            : throw new CommandFailedException(ExitCode.Usage, $"'{text}' names no file; expected DIRECTORY/FILE");
    }

    /// <summary>Splits DIRECTORY[/FOLDER], unless <paramref name="directory"/> is given.</summary>
    public static RemotePath ParseFolder(string text, string? directory)
    {
        string path = WithoutPrefix(text).TrimEnd('/');
        return directory is null ? Split(path, path.Length) : new(directory, path);
    }

    public static bool IsRemote(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    public static string WithoutPrefix(string text) =>
        IsRemote(text) && !Grant.IsAddress(text) ? text[Prefix.Length..] : text;

    /// <summary>
    /// Holds the folder at some of the path's components, and creates those that are missing if asked.
    /// </summary>
    public FileNode Enter(FileTree tree, Range components, bool creates)
    {
        var folder = new FileNode(tree.HoldRoot().Handle);
        foreach (string name in File.Split('/', StringSplitOptions.RemoveEmptyEntries)[components])
        {
            using FileNode parent = folder;
            folder =
                creates ? TreeUpload.Enter(parent, name)
                : parent.Lookup(name) is { Kind: Core.FileModes.Folder } found ? new(found.Handle)
                : throw new IOException($"{this} does not exist, or is not a directory");
        }
        return folder;
    }

    public override string ToString() => $"{(Grant.IsAddress(Directory) ? "" : Prefix)}{Directory}/{File}";

    // A directory's own name may contain slashes, as kvs/NAME does. So the longest one that exists is meant, and
    // otherwise the first component.
    private static RemotePath Split(string path, int end)
    {
        int start = Grant.IsAddress(path) ? path.IndexOf('/', $"{Prefix}//".Length) + 1 : 0,
            first = path.IndexOf('/', Math.Min(start + 1, path.Length)) is >= 0 and int slash ? slash : path.Length;
        while (end > first && !FileTree.Exists(path[..end]))
            end = path.LastIndexOf('/', end - 1);
        return end < 0 ? new(path, "") : new(path[..end], path[Math.Min(end + 1, path.Length)..]);
    }
}
