namespace Rum.Pager.Linux;

/// <summary>How a file system holds the pages that it reads into.</summary>
internal enum MountKind
{
    /// <summary>With O_DIRECT, it may hold them by references, which do not stop a move.</summary>
    Unpinned,

    /// <summary>It pins them, or never holds any.</summary>
    Pins,

    /// <summary>It holds them by references for every read.</summary>
    Uncached,

    /// <summary><see cref="Unpinned"/> or <see cref="Uncached"/>, as its server decides.</summary>
    Fuse,
}

/// <summary>The kinds of a process's mounts, by their ids. An unknown file system is not trusted to pin.</summary>
/// <param name="trustsFuse">Whether FUSE pins, and eviction notices that.</param>
internal sealed class MountTable(bool trustsFuse)
{
    private const string Pinning =
        " autofs binfmt_misc bpf btrfs cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs erofs exfat ext2 ext3 "
        + "ext4 f2fs fusectl hugetlbfs iso9660 mqueue nfsd nsfs overlay proc pstore ramfs resctrl rootfs rpc_pipefs "
        + "securityfs selinuxfs squashfs sysfs tmpfs tracefs vfat xfs ";

    private Dictionary<long, (string Device, MountKind Kind)> _mounts = [];

    /// <summary>Whether any mount is not known to pin.</summary>
    internal bool HasUnpinned { get; private set; }

    /// <summary>Whether any may be <see cref="MountKind.Uncached"/>.</summary>
    internal bool HasUncached { get; private set; }

    internal MountKind this[long mount] => _mounts.GetValueOrDefault(mount).Kind;

    /// <summary>Takes the lines of proc_pid_mountinfo(5), and keeps what was learned of the same mounts.</summary>
    internal void Read(IEnumerable<string> lines)
    {
        Dictionary<long, (string Device, MountKind Kind)> mounts = [];
        foreach (string line in lines)
        {
            if (
                line.Split(' ') is not [var id, _, var device, .., "-", var type, _, var options]
                || !long.TryParse(id, out long mount)
            )
                continue;
            MountKind kind = KindOf(type, options.Split(','));
            bool isKnown = kind == MountKind.Fuse && _mounts.GetValueOrDefault(mount).Device == device;
            mounts[mount] = isKnown ? _mounts[mount] : (device, kind);
        }
        _mounts = mounts;
        Summarize();
    }

    /// <summary>Decides the kind of a FUSE mount.</summary>
    internal void Learn(long mount, bool hasPageCache)
    {
        _mounts[mount] = (_mounts[mount].Device, hasPageCache ? MountKind.Unpinned : MountKind.Uncached);
        Summarize();
    }

    // Linux 6.4 and later print the mode as a number or a name, and older ones print the name alone.
    private static bool IsCacheOf9p(string option) =>
        option is "loose" or "fscache"
        || option.StartsWith("cache=", StringComparison.Ordinal) && option != "cache=none";

    private MountKind KindOf(string type, string[] options) =>
        type.Split('.')[0] switch
        {
            "fuse" or "fuseblk" or "virtiofs" => trustsFuse ? MountKind.Pins : MountKind.Fuse,
            "9p" when options.Contains("trans=virtio") && !options.Any(IsCacheOf9p) => MountKind.Uncached,
            _ => Pinning.Contains($" {type} ") ? MountKind.Pins : MountKind.Unpinned,
        };

    private void Summarize()
    {
        HasUnpinned = _mounts.Values.Any(static mount => mount.Kind != MountKind.Pins);
        HasUncached = _mounts.Values.Any(static mount => mount.Kind is MountKind.Uncached or MountKind.Fuse);
    }
}
