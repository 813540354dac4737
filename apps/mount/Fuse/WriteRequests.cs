using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using static Rum.Mount.Replies;

namespace Rum.Mount;

/// <summary>
/// The requests that change a tree. The kernel has checked their permissions, and the kinds of their files.
/// </summary>
internal static unsafe class WriteRequests
{
    private const int SetMode = 1 << 0,
        SetUser = 1 << 1,
        SetGroup = 1 << 2,
        SetSize = 1 << 3,
        SetAccessed = 1 << 4,
        SetModified = 1 << 5,
        SetAccessedNow = 1 << 7,
        SetModifiedNow = 1 << 8;

    private const uint RenameNoReplace = 1;
    private const int ZeroRange = 0x10;

    // 0777.
    private const uint LinkPermissions = 0x1FF;

    private static WritableTree s_tree = null!;

    public static void Register(WritableTree tree, void** table)
    {
        s_tree = tree;
        table[(int)FuseOperation.SetAttr] = (delegate* unmanaged<nint, ulong, stat_t*, int, void>)&SetAttr;
        table[(int)FuseOperation.MkNod] = (delegate* unmanaged<nint, ulong, byte*, uint, void>)&MkNod;
        table[(int)FuseOperation.MkDir] = (delegate* unmanaged<nint, ulong, byte*, uint, void>)&MkDir;
        table[(int)FuseOperation.Unlink] = (delegate* unmanaged<nint, ulong, byte*, void>)&Unlink;
        table[(int)FuseOperation.RmDir] = (delegate* unmanaged<nint, ulong, byte*, void>)&Unlink;
        table[(int)FuseOperation.SymLink] = (delegate* unmanaged<nint, byte*, ulong, byte*, void>)&SymLink;
        table[(int)FuseOperation.Rename] = (delegate* unmanaged<nint, ulong, byte*, ulong, byte*, uint, void>)&Rename;
        table[(int)FuseOperation.Link] = (delegate* unmanaged<nint, ulong, ulong, byte*, void>)&Link;
        table[(int)FuseOperation.Create] = (delegate* unmanaged<nint, ulong, byte*, uint, fuse_file_info*, void>)
            &Create;
        table[(int)FuseOperation.Write] = (delegate* unmanaged<nint, ulong, byte*, nuint, long, fuse_file_info*, void>)
            &Write;
        table[(int)FuseOperation.Flush] = (delegate* unmanaged<nint, ulong, fuse_file_info*, void>)&Flush;
        table[(int)FuseOperation.FSync] = (delegate* unmanaged<nint, ulong, int, fuse_file_info*, void>)&FSync;
        table[(int)FuseOperation.FSyncDir] = (delegate* unmanaged<nint, ulong, int, void>)&FSyncDir;
        table[(int)FuseOperation.FAllocate] = (delegate* unmanaged<nint, ulong, int, long, long, void>)&FAllocate;
    }

    [UnmanagedCallersOnly]
    private static void SetAttr(nint request, ulong node, stat_t* to, int valid) => Answer(request, () =>
        {
            bool Has(int bit) => (valid & bit) != 0;
            if (Has(SetSize))
                s_tree.SetLength(node, to->st_size);
            FileStamps stamps = FileStamps.At(FileStamps.NsOf(DateTime.UtcNow));
            (stamps.User, stamps.Group) = (StoredUser(to->st_uid), StoredGroup(to->st_gid));
            stamps.AccessedNs = Has(SetAccessedNow) ? stamps.AccessedNs : to->st_atim.Ns;
            stamps.ModifiedNs = Has(SetModifiedNow) ? stamps.ModifiedNs : to->st_mtim.Ns;
            FileChanges what =
                (Has(SetMode) ? FileChanges.Mode : 0)
                | (Has(SetUser) ? FileChanges.User : 0)
                | (Has(SetGroup) ? FileChanges.Group : 0)
                | (Has(SetAccessed) ? FileChanges.Accessed : 0)
                | (Has(SetModified) ? FileChanges.Modified : 0);
            if (what != FileChanges.None)
                s_tree.Set(node, what, new() { Mode = to->st_mode, Stamps = stamps });
            Describe(request, s_tree, node);
        });

    // A device would need a number, which an entry has no room for.
    [UnmanagedCallersOnly]
    private static void MkNod(nint request, ulong parent, byte* name, uint mode) => Answer(request, () =>
        {
            if ((mode & FileModes.KindMask) is not (FileModes.Regular or FileModes.Fifo or FileModes.Socket))
                throw new FileError(Errno.EPERM);
            Enter(request, s_tree, parent, s_tree.Create(parent, NameOf(name), mode, OwnerOf(request)));
        });

    [UnmanagedCallersOnly]
    private static void MkDir(nint request, ulong parent, byte* name, uint mode) =>
        Answer(request, () =>
            Enter(
                request,
                s_tree,
                parent,
                s_tree.Create(parent, NameOf(name), mode | FileModes.Folder, OwnerOf(request))
            )
        );

    [UnmanagedCallersOnly]
    private static void SymLink(nint request, byte* target, ulong parent, byte* name) => Answer(request, () =>
        {
            ReadOnlySpan<byte> text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(target);
            const uint Mode = FileModes.SymbolicLink | LinkPermissions;
            Enter(request, s_tree, parent, s_tree.CreateFilled(parent, NameOf(name), Mode, OwnerOf(request), text));
        });

    [UnmanagedCallersOnly]
    private static void Create(nint request, ulong parent, byte* name, uint mode, fuse_file_info* file) =>
        Answer(request, () =>
        {
            FileFacts facts = s_tree.Create(parent, NameOf(name), mode, OwnerOf(request));
            fuse_entry_param entry = EntryOf(facts, IFileSystem.ForEver);
            ReadRequests.BeginOpening(entry.ino, file);
            if (LibFuse.fuse_reply_create(request, &entry, file) == 0)
                return;
            ReadRequests.EndOpening(entry.ino, file->fh);
            Forget(s_tree, entry.ino, 1);
        });

    [UnmanagedCallersOnly]
    private static void Link(nint request, ulong node, ulong parent, byte* name) =>
        Answer(request, () => Enter(request, s_tree, parent, s_tree.Link(node, parent, NameOf(name))));

    [UnmanagedCallersOnly]
    private static void Unlink(nint request, ulong parent, byte* name) =>
        Confirm(request, () => s_tree.Unlink(parent, NameOf(name)));

    [UnmanagedCallersOnly]
    private static void Rename(nint request, ulong parent, byte* name, ulong to, byte* newName, uint flags) =>
        Confirm(request, () =>
        {
            if (flags > RenameNoReplace)
                throw new FileError(Errno.EINVAL);
            s_tree.Rename(parent, NameOf(name), to, NameOf(newName), replaces: flags == 0);
        });

    [UnmanagedCallersOnly]
    private static void Write(nint request, ulong node, byte* data, nuint size, long offset, fuse_file_info* file)
    {
        var from = new ReadOnlySpan<byte>(data, (int)size);
        Opening opening = Opening.Of(file->fh)!;
        LateWrite late = default;
        try
        {
            if ((file->bits & fuse_file_info.WRITEPAGE) != 0)
                opening.File.WriteBack(offset, from);
            else
                late = opening.File.Accept(opening, offset, from);
        }
        catch (Exception failure)
        {
            Fail(request, failure);
            return;
        }
        LibFuse.fuse_reply_write(request, size);
        opening.File.Finish(late);
    }

    [UnmanagedCallersOnly]
    private static void Flush(nint request, ulong node, fuse_file_info* file) => Confirm(request, () =>
        {
            if (Opening.Of(file->fh) is { } opening)
                opening.File.Close(opening);
        });

    [UnmanagedCallersOnly]
    private static void FSync(nint request, ulong node, int dataOnly, fuse_file_info* file) =>
        Confirm(request, () => s_tree.Sync(node, Opening.Of(file->fh), withStamps: dataOnly == 0));

    [UnmanagedCallersOnly]
    private static void FSyncDir(nint request, ulong node, int dataOnly) =>
        Confirm(request, () => s_tree.Sync(node, null, withStamps: dataOnly == 0));

    // Zeros take no memory on the silos, so nothing can be reserved.
    [UnmanagedCallersOnly]
    private static void FAllocate(nint request, ulong node, int mode, long offset, long length) =>
        Confirm(request, () =>
        {
            int kind = mode & ~Descriptors.FALLOC_FL_KEEP_SIZE;
            if (kind is Descriptors.FALLOC_FL_PUNCH_HOLE or ZeroRange)
                s_tree.Discard(node, offset, length);
            else if (kind != 0)
                throw new FileError(Errno.EOPNOTSUPP);
            if (kind == mode && offset + length > s_tree.Describe(node).Length)
                s_tree.SetLength(node, offset + length);
        });

    private static FileStamps OwnerOf(nint request)
    {
        fuse_ctx* caller = LibFuse.fuse_req_ctx(request);
        return new() { User = StoredUser(caller->uid), Group = StoredGroup(caller->gid) };
    }
}
