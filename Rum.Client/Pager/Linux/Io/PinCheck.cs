using Rum.FastPath.Linux;

namespace Rum.Pager.Linux;

/// <summary>
/// Finds whether the kernel may be writing to a process's pages for I/O. Evicting those would leave the device with
/// pages that the program no longer has. A move fails by itself on a pinned page, but some file systems only take
/// references. Eviction by copying notices neither.
/// </summary>
internal sealed class PinCheck(string processId, int statusFile, bool canMove) : IDisposable
{
    // The mappings are read again after this time, even if their total size is the same.
    private const long MappingsNs = 1_000_000_000;

    private const string StaysLocal = "the program's memory stays local while ",
        WhenCopying =
            ": eviction by copying cannot tell which pages are pinned for I/O. Use Linux 6.8 or later without "
            + "RUM_PAGER=copy, or rum swap",
        Unpinned =
            StaysLocal
            + "it has a file open with O_DIRECT on a file system that does not pin pages for I/O, such as NFS. Turn "
            + "direct I/O off, or use rum swap",
        Uncached =
            StaysLocal
            + "it has a file open on a FUSE or 9p mount without a page cache, whose reads eviction could lose. Mount "
            + "it with a cache (no direct_io), or use rum swap",
        Ring = StaysLocal + "it uses io_uring" + WhenCopying,
        Registered =
            StaysLocal
            + "it has registered files with io_uring, which may be on a file system that does not pin pages for I/O, "
            + "such as NFS. Run it without that mount or without registered files, or use rum swap",
        Unfollowed =
            "the program's memory stays local: its own code calls munmap, mremap or shmat directly, which this "
            + "kernel does not let RUM follow. Use Linux 6.4 or later, or rum swap";

    private static readonly byte[][] Devices =
    [
        [.. " /dev/infiniband/"u8],
        [.. " /dev/nvidia"u8],
        [.. " /dev/kfd"u8],
        [.. " /dev/dri/"u8],
        [.. " /dev/vfio/"u8],
        [.. " anon_inode:[vfio"u8],
    ];

    private readonly DirectFiles _files = new(processId);
    private readonly ProcessMounts _mounts = new(processId, canMove);
    private readonly string _maps = $"/proc/{processId}/maps";
    private byte[]? _text;
    private (long Size, long UntilNs) _mappings;
    private DeviceUse _use;
    private bool _hasRing,
        _hasAio;

    /// <summary>What RUM's own DPDK port accounts for. It never touches the program's pages.</summary>
    internal DeviceUse Own { get; init; }

    /// <summary>Whether <see cref="BeginBatch"/> has anything to find out. This is safe in a signal handler.</summary>
    internal bool MayMatter => !canMove || _mounts.HasChanged() || _mounts.Table.HasUnpinned;

    /// <summary>Why no page of the last batch could leave, as a message; otherwise null.</summary>
    internal string? Cause { get; private set; }

    /// <summary>Returns whether <see cref="MayBePinned"/> must be asked even for pages that will be moved.</summary>
    internal bool BeginBatch(IoKinds io, long nowNs)
    {
        _mounts.Refresh(nowNs);
        if (canMove && !_mounts.Table.HasUnpinned)
            return false;
        if (canMove)
            ReadStatus(nowNs);
        return canMove && (_mounts.Table.HasUncached || ReadsUnseen(io) || (io & IoKinds.Searched) == 0);
    }

    /// <summary>
    /// Why pages must stay, as a message; otherwise null. They must be write-protected, so that no new read can begin
    /// in them.
    /// </summary>
    internal string? Find(IoKinds io, bool moves, long nowNs) =>
        (moves ? null : FindPins(io, nowNs)) ?? FindReads(io, moves);

    internal DeviceUse MeasureUse(long nowNs)
    {
        ReadStatus(nowNs);
        return _use;
    }

    /// <summary>Whether <see cref="Find"/> has a cause.</summary>
    internal bool MayBePinned(IoKinds io, bool moves, long nowNs)
    {
        string? cause = Find(io, moves, nowNs);
        // Where pages can be moved, copying concerns only read-only and executable ones.
        if (moves == canMove)
            Cause = cause;
        return cause is not null;
    }

    public void Dispose()
    {
        _files.Dispose();
        _mounts.Dispose();
    }

    private bool ReadsUnseen(IoKinds io) => _hasRing || _hasAio || (io & IoKinds.Unseen) != 0;

    private string? FindPins(IoKinds io, long nowNs)
    {
        ReadStatus(nowNs);
        // The kernel counts a ring's pins late, and root's not at all. Only a ring whose calls are seen is harmless.
        bool mayRegister = (io & IoKinds.RingRegisters) != 0 || _hasRing && (io & IoKinds.RingSeen) == 0;
        return (io & IoKinds.Unfollowed) != 0 ? Unfollowed
            : _use.PinnedKib > Own.PinnedKib
                ? $"{StaysLocal}it has registered buffers, as for io_uring or RDMA{WhenCopying}"
            : mayRegister ? Ring
            : _use.Mappings > Own.Mappings ? $"{StaysLocal}it uses a GPU, RDMA or VFIO{WhenCopying}"
            : null;
    }

    private string? FindReads(IoKinds io, bool moves)
    {
        if (!ReadsUnseen(io) && !_mounts.Table.HasUncached)
            return null;
        FileKinds unsafeKinds = FileKinds.Uncached;
        if (ReadsUnseen(io))
            unsafeKinds |= moves ? FileKinds.Unpinned : FileKinds.Unpinned | FileKinds.Direct;
        if (_mounts.Table.HasUnpinned)
            unsafeKinds |= FileKinds.Registered;
        // A ring need not be mapped.
        if (!moves && (io & IoKinds.RingSeen) == 0)
            unsafeKinds |= FileKinds.Ring;
        FileKinds open = _files.Find(_mounts.Table, unsafeKinds) & unsafeKinds;
        return (open & FileKinds.Uncached) != 0 ? Uncached
            : (open & FileKinds.Unpinned) != 0 ? Unpinned
            : (open & FileKinds.Registered) != 0 ? Registered
            : (open & FileKinds.Ring) != 0 ? Ring
            : (open & FileKinds.Direct) != 0 ? $"{StaysLocal}it has a file open with O_DIRECT{WhenCopying}"
            : null;
    }

    private void ReadStatus(long nowNs)
    {
        Span<byte> status = ProcFile.Read(statusFile, _text ??= new byte[8192]);
        status.Replace((byte)'\t', (byte)' ');
        _use = _use with { PinnedKib = ProcFile.NumberAfter(status, "\nVmPin:"u8) };
        // Rings and devices are shared mappings, which do not count as data.
        long size = ProcFile.NumberAfter(status, "\nVmSize:"u8) - ProcFile.NumberAfter(status, "\nVmData:"u8);
        if (size == _mappings.Size && nowNs < _mappings.UntilNs)
            return;
        _mappings = (size, nowNs + MappingsNs);
        ReadMappings();
    }

    private void ReadMappings()
    {
        int maps = ProcFile.Open(_maps),
            devices = 0;
        (bool hasRing, bool hasAio, long offset) = (false, false, 0);
        // Each read returns whole lines.
        for (; ProcFile.Read(maps, _text, offset) is { Length: > 0 } lines; offset += lines.Length)
        {
            hasRing |= lines.IndexOf(" anon_inode:[io_uring]"u8) >= 0;
            hasAio |= lines.IndexOf(" /[aio]"u8) >= 0;
            foreach (byte[] device in Devices)
                devices += lines.Count(device);
        }

        PagerNative.Close(maps);
        // Otherwise the process has exited or has made itself non-dumpable. What was read last still holds.
        if (offset > 0)
            (_hasRing, _hasAio, _use) = (hasRing, hasAio, _use with { Mappings = devices });
    }
}

/// <summary>A process's pinned memory, and its mappings of devices that use DMA.</summary>
internal readonly record struct DeviceUse(long PinnedKib, int Mappings);
