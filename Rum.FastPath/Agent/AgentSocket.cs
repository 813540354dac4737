using Rum.Core;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Agent;

/// <summary>Where programs find the agent, and whose socket they take for it.</summary>
internal static unsafe class AgentSocket
{
    /// <summary>In a directory that only root can create.</summary>
    public const string DefaultPath = "/run/rum-agent/agent.sock";

    /// <summary>What <see cref="TryParse"/> accepts, for messages.</summary>
    public const string Expected = "on, off, or the absolute path of a socket, of at most 107 bytes";

    private const uint OthersMayWrite = 0b000_010_010;
    private const UnixFileMode AllMayEnter = (UnixFileMode)0b111_101_101;

    /// <summary>Reads a setting; <paramref name="path"/> is null for "off".</summary>
    public static bool TryParse(string text, out string? path)
    {
        path = text switch
        {
            "on" => DefaultPath,
            "off" => null,
            _ => text,
        };
        return path is null
            || (path.StartsWith('/') && System.Text.Encoding.UTF8.GetByteCount(path) < sockaddr_un.PathBytesMax);
    }

    /// <summary>Listens for the programs of all users. Throws <see cref="IOException"/>.</summary>
    public static SharedMemoryListener Listen(string path)
    {
        string directory = Path.GetDirectoryName(path) ?? path;
        try
        {
            if (!Directory.Exists(directory))
                Directory.CreateDirectory(directory, AllMayEnter).UnixFileMode = AllMayEnter;
            if (OnlyWriter(directory) == Descriptors.geteuid())
                return new SharedMemoryListener(path, servesAllUsers: true);
        }
        catch (UnauthorizedAccessException)
        {
            // The same advice applies.
        }
        throw new IOException(
            $"the agent's socket needs a directory that only its user can write to. As root, run: "
                + $"install -d -m 755 -o {Descriptors.geteuid()} {directory}"
        );
    }

    /// <summary>
    /// Whether a user may be the agent at a path: root, this process's own user, or the one to whom root has given the
    /// socket's directory. Any user can create a directory in /tmp, so owning one proves nothing by itself.
    /// </summary>
    public static bool Trusts(uint user, string path)
    {
        if (user == 0 || user == Descriptors.geteuid())
            return true;
        string? directory = Path.GetDirectoryName(Path.GetFullPath(path));
        if (directory is null || OnlyWriter(directory) != user)
            return false;
        while ((directory = Path.GetDirectoryName(directory)) is not null)
        {
            if (OnlyWriter(directory) != 0)
                return false;
        }
        return true;
    }

    /// <summary>The owner of a directory; null if others can write to it too, or if it is a link.</summary>
    private static uint? OnlyWriter(string directory)
    {
        stat_t found;
        return
            Files.lstat(directory, &found) == 0
            && (found.st_mode & FileModes.KindMask) == FileModes.Folder
            && (found.st_mode & OthersMayWrite) == 0
            ? found.st_uid
            : null;
    }
}
