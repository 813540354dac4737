using Rum.Core;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Files;

/// <summary>What an upload does with the files that it finds on the silos.</summary>
internal enum UploadMode
{
    /// <summary>It fails at one that is in the way.</summary>
    Add,

    /// <summary>It replaces each in one step.</summary>
    Replace,

    /// <summary>It changes the pages that differ, and removes what the local tree lacks. For drafts.</summary>
    Mirror,
}

/// <summary>Copies a local tree to the silos, with its modes, times of modification and symbolic links.</summary>
internal sealed class TreeUpload(UploadMode mode, ByteProgress progress, CancellationToken stop)
{
    private const int ChunkBytes = 4 << 20;

    private readonly byte[] _local = GC.AllocateUninitializedArray<byte>(ChunkBytes, pinned: true),
        _remote = GC.AllocateUninitializedArray<byte>(ChunkBytes, pinned: true);

    /// <summary>The bytes that were written.</summary>
    public long StoredBytes { get; private set; }

    /// <summary>Copies a folder's contents into a folder, or a file over a file of the same length.</summary>
    public void Run(LocalEntry from, FileNode to)
    {
        progress.Begin(mode == UploadMode.Mirror ? "read" : "copied", from.TotalBytes);
        if (from.IsFolder)
            CopyFolder(from, to);
        else
            CopyBytes(from, to, from.Length);
    }

    /// <summary>Holds a folder's subfolder, and creates it if needed.</summary>
    public static FileNode Enter(FileNode folder, string name)
    {
        FileFacts found = folder.Lookup(name) ?? folder.Create(name, FileModes.DefaultFolder);
        if (found.Kind == FileModes.Folder)
            return new(found.Handle);
        new FileNode(found.Handle).Dispose();
        throw new IOException($"'{name}' on the silos is a file, and cannot become a directory; remove it first");
    }

    public static void Remove(FileNode folder, string name)
    {
        if (folder.Lookup(name) is not { } found)
            return;
        using var entry = new FileNode(found.Handle);
        if (found.Kind == FileModes.Folder)
            entry.List()[2..].ForEach(child => Remove(entry, child.Name));
        folder.Unlink(name);
    }

    // The release of the node stores it, together with the length.
    private static void CopyStamps(LocalEntry from, FileNode to)
    {
        FileFacts facts = to.Describe();
        if (facts.Mode == from.Mode && facts.Stamps.ModifiedNs == from.ModifiedNs)
            return;
        (facts.Mode, facts.Stamps.ModifiedNs) = (from.Mode, from.ModifiedNs);
        to.Set(FileChanges.Mode | FileChanges.Modified | FileChanges.Lazily, facts);
    }

    private void CopyFolder(LocalEntry from, FileNode to)
    {
        if (mode == UploadMode.Mirror)
        {
            var kinds = from.Children.ToDictionary(static it => it.Name, static it => it.Kind);
            foreach ((string name, _, uint itsMode) in to.List()[2..])
                if (kinds.GetValueOrDefault(name) != (itsMode & FileModes.KindMask))
                    Remove(to, name);
        }
        foreach (LocalEntry child in from.Children)
        {
            stop.ThrowIfCancellationRequested();
            if (child.IsFolder)
            {
                using FileNode folder = Enter(to, child.Name);
                CopyFolder(child, folder);
            }
            else
                CopyFile(child, to);
        }
        CopyStamps(from, to);
    }

    private void CopyFile(LocalEntry from, FileNode folder)
    {
        FileFacts? old = folder.Lookup(from.Name);
        if (old is { } other && mode != UploadMode.Mirror)
        {
            new FileNode(other.Handle).Dispose();
            old =
                mode == UploadMode.Replace
                    ? null
                    : throw new IOException($"{from.Path} exists on the silos; add --force to replace it");
        }
        // A new file gets its name last, so that a copy that fails leaves none.
        using var file = new FileNode((old ?? folder.Create(null, from.Mode)).Handle);
        CopyBytes(from, file, old?.Length ?? 0);
        if (file.Describe().Length != from.Length)
            file.SetLength(from.Length);
        CopyStamps(from, file);
        if (old is null)
            file.Link(folder, from.Name, replaces: true);
    }

    private void CopyBytes(LocalEntry from, FileNode to, long lengthBefore)
    {
        using Stream source = from.Open();
        long offset = 0;
        for (int read; (read = source.ReadAtLeast(_local, ChunkBytes, throwOnEndOfStream: false)) > 0; offset += read)
        {
            stop.ThrowIfCancellationRequested();
            if (offset + read > from.Length)
                from.RequireUnchanged(offset + read);
            int had = offset < lengthBefore ? to.Read(offset, _remote.AsSpan(0, read)) : 0;
            _remote.AsSpan(had..read).Clear();
            WriteDifferences(to, offset, read);
            progress.Add(read);
        }
        from.RequireUnchanged(offset);
    }

    private void WriteDifferences(FileNode to, long offset, int bytes)
    {
        for (int start = 0; start < bytes; )
        {
            int end = start;
            while (end < bytes && Differs(end))
                end = Math.Min(end + Layout.PageSize, bytes);
            if (end > start)
                to.Write(offset + start, _local.AsSpan(start..end));
            StoredBytes += end - start;
            start = end + Layout.PageSize;
        }

        bool Differs(int at)
        {
            int length = Math.Min(Layout.PageSize, bytes - at);
            return !_local.AsSpan(at, length).SequenceEqual(_remote.AsSpan(at, length));
        }
    }
}
