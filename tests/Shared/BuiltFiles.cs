using System.Collections.Concurrent;

namespace Rum.Tests;

/// <summary>Programs and libraries that the tests of this process share, in a folder that any user can read.</summary>
internal static class BuiltFiles
{
    private static readonly ConcurrentDictionary<string, Lazy<string>> s_files = new();

    public static string Folder { get; } = CreateFolder();

    /// <summary>Returns a file's path. Its first caller makes it, and the others wait for that.</summary>
    public static string Once(string name, Action<string> make)
    {
        return s_files.GetOrAdd(name, new Lazy<string>(Make)).Value;

        string Make()
        {
            string path = Path.Combine(Folder, name);
            make(path);
            return path;
        }
    }

    private static string CreateFolder()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("rum-built-");
        folder.UnixFileMode = (UnixFileMode)0x1ED;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        return folder.FullName;
    }
}
