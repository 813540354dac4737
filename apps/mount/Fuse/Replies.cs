using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>Converts between the kernel's view of files and errors, and the library's.</summary>
internal static unsafe class Replies
{
    public const int NameBytesMax = 255;

    // What programs take as the size of their buffers.
    private const int PreferredBytes = 128 << 10;
    private const int BlockBytes = 512;

    private static readonly uint s_user = Descriptors.geteuid(),
        s_group = LibC.getegid();

    /// <summary>Runs what replies to a request, or replies with the error that it throws.</summary>
    public static void Answer(nint request, Action reply)
    {
        try
        {
            reply();
        }
        catch (Exception failure)
        {
            Fail(request, failure);
        }
    }

    /// <summary>The same for a request whose reply has no content.</summary>
    public static void Confirm(nint request, Action work) => Answer(request, () =>
        {
            work();
            LibFuse.fuse_reply_err(request, 0);
        });

    public static void Fail(nint request, Exception failure) =>
        LibFuse.fuse_reply_err(request, FileError.Report(failure));

    /// <summary>Throws unless it is UTF-8.</summary>
    public static string NameOf(byte* name) =>
        MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new FileError(Errno.EILSEQ);

    public static uint StoredUser(uint id) => id == s_user ? 0 : id + 1;

    public static uint StoredGroup(uint id) => id == s_group ? 0 : id + 1;

    public static stat_t StatOf(in FileFacts facts) =>
        new()
        {
            st_ino = (ulong)facts.Number,
            st_mode = facts.Mode,
            st_nlink = facts.Links,
            st_uid = facts.Stamps.User == 0 ? s_user : facts.Stamps.User - 1,
            st_gid = facts.Stamps.Group == 0 ? s_group : facts.Stamps.Group - 1,
            st_size = facts.Length,
            st_blksize = PreferredBytes,
            // tar takes a file without blocks for one hole, but a mapping may have changes that only the kernel has.
            st_blocks = Math.Max(facts.StoredBytes, facts.Length > 0 ? Layout.PageSize : 0) / BlockBytes,
            st_atim = timespec.OfNs(facts.Stamps.AccessedNs),
            st_mtim = timespec.OfNs(facts.Stamps.ModifiedNs),
            st_ctim = timespec.OfNs(facts.Stamps.ChangedNs),
        };

    /// <summary>Default facts say that there is no such entry.</summary>
    public static fuse_entry_param EntryOf(in FileFacts facts, double seconds) =>
        new()
        {
            ino = (ulong)facts.Handle,
            attr = StatOf(facts),
            attr_timeout = seconds,
            entry_timeout = seconds,
        };

    /// <summary>Hands a node to the kernel. If the request was interrupted, the kernel will never forget it.</summary>
    public static void Enter(nint request, IFileSystem files, ulong parent, in FileFacts facts)
    {
        fuse_entry_param entry = EntryOf(facts, files.CachedSeconds(parent));
        if (LibFuse.fuse_reply_entry(request, &entry) != 0 && entry.ino != 0)
            Forget(files, entry.ino, 1);
    }

    public static void Forget(IFileSystem files, ulong node, long count) =>
        FileError.Try(() => files.Forget(node, count));

    public static void Describe(nint request, IFileSystem files, ulong node)
    {
        stat_t attributes = StatOf(files.Describe(node));
        LibFuse.fuse_reply_attr(request, &attributes, files.CachedSeconds(node));
    }

    public static void Send(nint request, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
            LibFuse.fuse_reply_buf(request, start, (nuint)bytes.Length);
    }
}
