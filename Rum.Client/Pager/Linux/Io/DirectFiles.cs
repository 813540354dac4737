using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Pager.Linux;

/// <summary>The open files from which the kernel reads straight into a program's pages.</summary>
[Flags]
internal enum FileKinds
{
    /// <summary>With O_DIRECT.</summary>
    Direct = 1,

    /// <summary>The same, on a file system that may not pin the pages.</summary>
    Unpinned = 2,

    /// <summary>Without O_DIRECT, on a mount that has no page cache and does not pin either.</summary>
    Uncached = 4,

    /// <summary>Files of an io_uring, whose flags the kernel does not show.</summary>
    Registered = 8,

    /// <summary>An io_uring itself, which may have registered buffers.</summary>
    Ring = 16,
}

/// <summary>Looks through a process's descriptors (proc_pid_fdinfo(5)).</summary>
internal sealed unsafe partial class DirectFiles(string processId) : IDisposable
{
    private const int WriteOnly = 1,
        Direct = 0x4000,
        Folder = 0x10000,
        PathOnly = 0x200000,
        Temporary = 0x400000;

    // Offsets in struct linux_dirent64.
    private const int LengthAt = 16,
        NameAt = 19;

    // The name of the descriptor that ended the last search, with its final zero.
    private readonly byte[] _last = new byte[16];
    private int _folder = -1,
        _links = -1;

    /// <summary>
    /// The search ends at a file of one of the kinds in <paramref name="enough"/>. The next search begins with that
    /// file, because each batch asks again while it is open.
    /// </summary>
    internal FileKinds Find(MountTable mounts, FileKinds enough)
    {
        const int capacity = 4096;
        fixed (byte* last = _last)
            if (*last != 0 && KindOf(last, mounts) is var kinds && (kinds & enough) != 0)
                return kinds;
        Array.Clear(_last);
        if (_folder < 0)
            (_folder, _links) = (ProcFile.Open($"/proc/{processId}/fdinfo"), ProcFile.Open($"/proc/{processId}/fd"));
        _ = Descriptors.lseek(_folder, 0, 0);
        byte* entries = stackalloc byte[capacity];
        FileKinds found = 0;
        while (getdents64(_folder, entries, capacity) is > 0 and var bytes)
        {
            for (byte* entry = entries; entry < entries + bytes; entry += *(ushort*)(entry + LengthAt))
            {
                byte* name = entry + NameAt;
                found |= KindOf(name, mounts);
                if ((found & enough) == 0)
                    continue;
                MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name).CopyTo(_last);
                return found;
            }
        }
        return found;
    }

    public void Dispose()
    {
        PagerNative.Close(_folder);
        PagerNative.Close(_links);
    }

    // The fdinfo of an epoll must not be read: it takes a lock that epoll_wait holds while it waits for a page.
    private FileKinds KindOf(byte* name, MountTable mounts)
    {
        ReadOnlySpan<byte> ring = "anon_inode:[io_uring]"u8;
        byte* target = stackalloc byte[ring.Length];
        int bytes = (int)readlinkat(_links, name, target, (nuint)ring.Length);
        return bytes <= 0 ? 0
            : *target == '/' ? ReadKind(name, mounts)
            : ring.SequenceEqual(new(target, bytes)) ? FileKinds.Ring | ReadKind(name, mounts)
            : 0;
    }

    private FileKinds ReadKind(byte* name, MountTable mounts)
    {
        int file = openat(_folder, name, PagerNative.OpenCloseOnExec),
            flags = 0;
        // pos:\tDECIMAL\nflags:\tOCTAL\nmnt_id:\tDECIMAL\n
        ReadOnlySpan<byte> text = ProcFile.Read(file, stackalloc byte[2048]);
        PagerNative.Close(file);
        ProcFile.TakeWord(ref text, '\n');
        ProcFile.TakeWord(ref text, '\t');
        foreach (byte digit in ProcFile.TakeWord(ref text, '\n'))
            flags = flags * 8 + digit - '0';
        // O_TMPFILE includes O_DIRECTORY.
        if ((flags & (WriteOnly | PathOnly)) != 0 || (flags & (Folder | Temporary)) == Folder)
            return 0;
        if (ProcFile.NumberAfter(text, "\nUserFiles:\t"u8) > 0)
            return FileKinds.Registered;
        long mount = ProcFile.NumberAfter(text, "mnt_id:\t"u8);
        if ((flags & Direct) != 0)
            return mounts[mount] == MountKind.Pins ? FileKinds.Direct : FileKinds.Direct | FileKinds.Unpinned;
        if (mounts[mount] == MountKind.Fuse && FuseProbe.HasPageCache(PathOf(name)) is { } hasCache)
            mounts.Learn(mount, hasCache);
        return mounts[mount] == MountKind.Uncached ? FileKinds.Uncached : 0;
    }

    private string PathOf(byte* name) => $"/proc/{processId}/fd/{Marshal.PtrToStringUTF8((nint)name)}";

    [LibraryImport("libc")]
    private static partial nint readlinkat(int folder, byte* name, byte* target, nuint bytes);

    [LibraryImport("libc")]
    private static partial nint getdents64(int folder, byte* entries, nuint bytes);

    [LibraryImport("libc")]
    private static partial int openat(int folder, byte* name, int flags);
}
