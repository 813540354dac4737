using System.ComponentModel;
using System.Runtime.InteropServices;
using Rum.Cluster.Tests.Processes;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>An ext4 file system in a file, which can lose power. Needs the permission to mount.</summary>
internal sealed partial class LoopDisk : IDisposable
{
    // EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: neither the data nor the journal is written any more.
    private const nuint Shutdown = 0x8004587D;
    private const uint WithoutFlush = 2;

    private readonly string _image;

    public LoopDisk(string directory)
    {
        (Path, _image) = (Directory.CreateDirectory(directory).FullName, directory + ".image");
        Run("mkfs.ext4", "-q", _image, "512M");
        Mount();
    }

    public string Path { get; }

    /// <summary>Discards every write and rename that was not synced.</summary>
    public void LosePower()
    {
        int directory = Open(Path, 0);
        uint flags = WithoutFlush;
        if (directory < 0 || Control(directory, Shutdown, ref flags) != 0 || Close(directory) != 0)
            throw new Win32Exception();
    }

    /// <summary>Call it after the processes that used the disk have ended.</summary>
    public void PowerOn()
    {
        Run("umount", Path);
        Mount();
    }

    public void Dispose() => OwnNetwork.Works("umount", "--lazy", Path);

    // These options turn off ext4's safety nets for programs that forget to sync.
    private void Mount() => Run("mount", "-o", "loop,noauto_da_alloc,data=writeback,commit=600", _image, Path);

    private static void Run(string program, params string[] arguments) =>
        Assert.True(OwnNetwork.Works(program, arguments), $"{program} {string.Join(' ', arguments)} failed");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(int file, nuint request, ref uint flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    private static partial int Close(int file);
}
