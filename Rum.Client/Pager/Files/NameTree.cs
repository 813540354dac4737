using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// The names of a directory's entries. <c>rum_file_open</c> accepts any text as a name, so the root can have names that
/// a file system cannot. Those are shown with escapes. Guarded by the driver's gate.
/// </summary>
internal sealed class NameTree(FileRecord root)
{
    /// <summary>Characters of the longest path that is listed.</summary>
    public const int PathMax = 4095;

    public FileRecord Root => root;

    /// <summary>The name as one component of a path.</summary>
    public static string Show(string name) =>
        name is "." or ".." ? name.Replace(".", "%2E", StringComparison.Ordinal)
        : name.Contains('/') ? name.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F")
        : name;

    /// <summary>The entry of a folder that is shown with this name.</summary>
    public static FileRecord? Find(FileRecord folder, string shown) =>
        Child(folder, shown)
        ?? (Uri.UnescapeDataString(shown) is var name && Show(name) == shown ? Child(folder, name) : null);

    /// <summary>The root's entry with this very name, or else the entry at this path.</summary>
    public FileRecord? Find(string path) =>
        Child(root, path) ?? (FolderOf(path, out string name) is { } folder ? Child(folder, name) : null);

    /// <summary>The folder that a path ends in; null if it has only one component, or a folder is missing.</summary>
    public FileRecord? FolderOf(string path, out string name)
    {
        string[] parts = path.Split('/');
        name = parts[^1];
        FileRecord? folder = parts.Length > 1 && name.Length > 0 && Show(name) == name ? root : null;
        for (int i = 0; i < parts.Length - 1 && folder is not null; i++)
            folder = Child(folder, parts[i]);
        return folder is { IsFolder: true } ? folder : null;
    }

    /// <summary>Every name of a regular file.</summary>
    public IEnumerable<(string Path, FileRecord File)> List()
    {
        var folders = new Stack<(string Prefix, FileRecord Folder)>([("", root)]);
        while (folders.TryPop(out (string Prefix, FileRecord Folder) at))
        {
            foreach ((string name, FileRecord entry) in at.Folder.Children ?? [])
            {
                if (at.Prefix.Length + name.Length > PathMax)
                    continue;
                if (entry.IsFolder)
                    folders.Push(($"{at.Prefix}{name}/", entry));
                else if ((entry.File.Mode & FileModes.KindMask) == FileModes.Regular)
                    yield return (at.Prefix + name, entry.File);
            }
        }
    }

    /// <summary>Gives an entry a name in place of its own. Another entry with that name is no longer found.</summary>
    public static void Attach(FileRecord entry, FileRecord folder, string name)
    {
        (entry.Folder, entry.Name) = (folder, name);
        (folder.Children ??= new(StringComparer.Ordinal))[name] = entry;
    }

    /// <summary>The entry is no longer found, but keeps its name.</summary>
    public static void Hide(FileRecord entry)
    {
        if (entry.Folder is { } folder && Child(folder, entry.Name) == entry)
            folder.Children!.Remove(entry.Name);
    }

    /// <summary>
    /// Builds the tree anew from entries that have their names, folders and targets. Returns those whose names a rename
    /// has taken.
    /// </summary>
    public List<FileRecord> Build(IReadOnlyCollection<FileRecord> entries)
    {
        List<FileRecord> replaced = [];
        foreach (FileRecord entry in entries.Append(root))
            (entry.Children, entry.Links) = (null, entry == root ? 1 : 0);
        foreach (FileRecord entry in entries.Where(static it => it.Folder is not null))
        {
            FileRecord? other = Child(entry.Folder!, entry.Name);
            bool wins = other is null || IsLater(entry, other);
            if (wins)
                Attach(entry, entry.Folder!, entry.Name);
            if (other is not null)
                replaced.Add(wins ? other : entry);
        }
        foreach (FileRecord entry in replaced)
            (entry.Folder, entry.Name) = (null, "");
        foreach (FileRecord entry in entries.Where(static it => it.Folder is not null))
            entry.File.Links++;
        return replaced;
    }

    private static bool IsLater(FileRecord one, FileRecord other) =>
        one.Generation == other.Generation
            ? one.Created > other.Created
            : (sbyte)(one.Generation - other.Generation) > 0;

    private static FileRecord? Child(FileRecord folder, string name) => folder.Children?.GetValueOrDefault(name);
}
