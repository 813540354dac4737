using System.Diagnostics;
using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>A local directory on which a directory of the silos is mounted, or is to be.</summary>
internal sealed unsafe class MountPoint
{
    public const string Subtype = "rum";

    /// <summary>_IO('r', 0x4D) on the root returns the id of the server's process.</summary>
    public const uint ServerIoctl = ('r' << 8) | 0x4D;

    private const int PatienceMs = 3000;

    /// <summary>
    /// A mount whose server has died cannot be looked at, so then only its parent's links are resolved.
    /// </summary>
    public MountPoint(string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        Path = Resolve(path)
            ?? System.IO.Path.Join(
                Resolve(System.IO.Path.GetDirectoryName(path)!) ?? System.IO.Path.GetDirectoryName(path),
                System.IO.Path.GetFileName(path)
            );
    }

    /// <summary>As the kernel lists it.</summary>
    public string Path { get; }

    /// <summary>The kernel's number of the device, if the topmost mount here is RUM's.</summary>
    public string? Device
    {
        get
        {
            string listed = Path.Replace(@"\", @"\134")
                .Replace(" ", @"\040")
                .Replace("\t", @"\011")
                .Replace("\n", @"\012");
            string[]? fields = File.ReadLines("/proc/self/mountinfo")
                .Select(static line => line.Split(' '))
                .LastOrDefault(it => it[4] == listed);
            return fields?[fields.IndexOf("-") + 1] == $"fuse.{Subtype}" ? fields![2] : null;
        }
    }

    /// <summary>Whether it is a mount whose server has died.</summary>
    public bool IsAbandoned => AskServer() < 0 && Marshal.GetLastPInvokeError() is Errno.ENOTCONN or Errno.ECONNABORTED;

    /// <summary>Unmounts it, and returns when its server has stored everything and exited.</summary>
    public void UnmountAndWait()
    {
        int server = AskServer(),
            exit = server > 0 ? (int)LibC.syscall(LibC.SYS_pidfd_open, server, 0) : -1;
        Unmount(lazily: IsAbandoned);
        if (exit < 0 || Polling.WaitReadable([exit], PatienceMs * 1_000_000L) > 0)
            return;
        Console.Error.WriteLine(
            $"rum: {Path} is unmounted. Waiting for its server, process {server}, which either waits for the silos "
                + "(see 'rum status') or is also mounted in another namespace"
        );
        while (Polling.WaitReadable([exit], -1) == 0) { }
    }

    /// <param name="lazily">Programs that use it go on, and the mount ends with the last of them.</param>
    public void Unmount(bool lazily)
    {
        string? why = null;
        if (!Environment.IsPrivilegedProcess)
        {
            ProcessTextOutput helper = Process.RunAndCaptureText("fusermount3", [lazily ? "-uz" : "-u", "--", Path]);
            why = helper.ExitStatus.ExitCode == 0 ? null : helper.StandardError.Trim().Split(": ")[^1];
        }
        else if (LibC.umount2(Path, lazily ? LibC.MNT_DETACH : 0) != 0)
            why = Marshal.GetLastPInvokeErrorMessage();
        if (why is not null)
            throw new IOException($"cannot unmount {Path}: {why}. 'fuser -vm' shows which programs use it");
    }

    /// <summary>Whether a process has its working directory in or below an entry of the root.</summary>
    public bool IsWorkedIn(string name)
    {
        foreach (string process in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (
                    $"{new FileInfo($"{process}/cwd").LinkTarget}/".StartsWith(
                        $"{Path}/{name}/",
                        StringComparison.Ordinal
                    )
                )
                    return true;
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                // It has exited, or is another user's and cannot enter.
            }
        }
        return false;
    }

    private static string? Resolve(string path)
    {
        byte* resolved = LibC.realpath(path, null);
        string? text = Marshal.PtrToStringUTF8((nint)resolved);
        NativeMemory.Free(resolved);
        return text;
    }

    // Returns -1, and leaves errno, if there is none.
    private int AskServer()
    {
        int root = Files.open(Path, LibC.O_DIRECTORY | Descriptors.O_CLOEXEC);
        if (root < 0)
            return root;
        int server = LibC.ioctl(root, ServerIoctl, 0),
            error = Marshal.GetLastPInvokeError();
        Descriptors.close(root);
        Marshal.SetLastPInvokeError(error);
        return server;
    }
}
