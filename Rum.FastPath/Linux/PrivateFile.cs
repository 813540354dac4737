using Microsoft.Win32.SafeHandles;

namespace Rum.FastPath.Linux;

/// <summary>Keeps other users out of the files that get a user's data or a secret.</summary>
internal static class PrivateFile
{
    public const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Opens a pipe, a device or an empty file for writing; "-" is standard output.</summary>
    /// <remarks>Unlike the console's stream, it does not ignore a closed pipe.</remarks>
    public static FileStream OpenOutput(string path, int bufferSize = 0)
    {
        SafeFileHandle file =
            path == "-"
                ? new(1, ownsHandle: false)
                : File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        Restrict(file);
        return new FileStream(file, FileAccess.Write, bufferSize);
    }

    /// <summary>For standard output that is redirected to a file.</summary>
    public static void RestrictOutput()
    {
        using var output = new SafeFileHandle(1, ownsHandle: false);
        Restrict(output);
    }

    private static void Restrict(SafeFileHandle file)
    {
        try
        {
            if (file.Type == FileHandleType.RegularFile)
                File.SetUnixFileMode(file, Mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another user's file, as under sudo -u, or a file system without modes.
            if ((File.GetUnixFileMode(file) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0)
                StandardStreams.WriteError($"rum: warning: other users can read the output file: {e.Message}");
        }
    }
}
