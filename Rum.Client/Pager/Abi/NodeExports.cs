using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Pager.Files;
using static Rum.Pager.Abi.FileExports;

namespace Rum.Pager.Abi;

/// <summary>
/// Entry points for the folders and files of a tree, for the .NET API's <c>FileNode</c>. Not part of the C ABI. Each
/// returns 0 or an error code. Those that find or create a file hold it once more. It has one handle while it is held,
/// which the functions of files accept too.
/// </summary>
internal static unsafe class NodeExports
{
    private static readonly Lock Holding = new();

    /// <summary>A reader's tree is then as it is now, and stays so until the next such call.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_root")]
    private static int Root(nint directory, FileFacts* facts) =>
        Try(files =>
        {
            files.Changes.Refresh(Directories[directory]);
            *facts = Hold(files, Open(files, Directories[directory].Root));
        });

    /// <summary>The handle is 0 if there is no such entry.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_lookup")]
    private static int Lookup(nint folder, byte* name, FileFacts* facts) =>
        Try(files =>
            *facts = files.Names.Lookup(OpenFiles[folder], TextOf(name)!) is { } it ? Hold(files, it) : default
        );

    /// <summary>The facts give its mode and owner. Without a name, it is removed when it is no longer held.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_create")]
    private static int Create(nint folder, byte* name, FileFacts* facts) =>
        Try(files =>
            *facts = Hold(files, files.Names.Create(OpenFiles[folder], TextOf(name), facts->Mode, facts->Stamps))
        );

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_release")]
    private static int Release(nint node, long count) =>
        Try(files =>
        {
            FileRecord file = OpenFiles[node];
            lock (Holding)
            {
                file.Held = (node, file.Held.Count - count);
                if (file.Held.Count <= 0)
                    OpenFiles.Remove(node);
            }
            files.Changes.Close(file, count);
        });

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_describe")]
    private static int Describe(nint node, FileFacts* facts) => Try(files => *facts = Describe(files, OpenFiles[node]));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_set")]
    private static int Set(nint node, FileChanges what, FileFacts* to) =>
        Try(files => files.Changes.Set(OpenFiles[node], what, *to));

    /// <summary>Stores its length and name, and perhaps its stamps.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_flush")]
    private static int Flush(nint node, int withStamps) =>
        Try(files =>
        {
            DirectoryNames.Settle(OpenFiles[node].Directory);
            files.Changes.Flush(OpenFiles[node], withStamps != 0);
        });

    /// <inheritdoc cref="DirectoryChanges.Tidy"/>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_tidy")]
    private static int Tidy(nint node) => Try(files => files.Changes.Tidy(OpenFiles[node]));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_link")]
    private static int Link(nint node, nint folder, byte* name, int replaces) =>
        Try(files => files.Names.Link(OpenFiles[node], OpenFiles[folder], TextOf(name)!, replaces != 0));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_unlink")]
    private static int Unlink(nint folder, byte* name) =>
        Try(files => files.Names.Unlink(OpenFiles[folder], TextOf(name)!));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_rename")]
    private static int Rename(nint folder, byte* name, nint to, byte* newName, int replaces) =>
        Try(files =>
            files.Names.Rename(OpenFiles[folder], TextOf(name)!, OpenFiles[to], TextOf(newName)!, replaces != 0)
        );

    /// <summary>
    /// Lists a folder, with . and .. first: for each entry 4 bytes of its number, 4 of its mode, and its name with a
    /// final 0. The caller frees the list.
    /// </summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_node_list")]
    private static int List(nint node, byte** list, int* bytes) =>
        Try(files =>
        {
            FileRecord folder = OpenFiles[node];
            List<(string Name, FileRecord File)> entries;
            lock (files.Driver.Gate)
                entries =
                [
                    (".", folder),
                    ("..", folder.Folder ?? folder),
                    .. (folder.Children ?? []).Select(static it => (NameTree.Show(it.Key), it.Value.File)),
                ];
            *bytes = entries.Sum(static it => sizeof(long) + Encoding.UTF8.GetByteCount(it.Name) + 1);
            byte* at = *list = (byte*)NativeMemory.AllocZeroed((nuint)(*bytes));
            foreach ((string name, FileRecord file) in entries)
            {
                (((uint*)at)[0], ((uint*)at)[1]) = ((uint)file.Number, file.Mode);
                at += sizeof(long);
                at += Encoding.UTF8.GetBytes(name, new Span<byte>(at, (int)(*list + *bytes - at))) + 1;
            }
        });

    private static string? TextOf(byte* text) => Marshal.PtrToStringUTF8((nint)text);

    private static FileRecord Open(FileService files, FileRecord file)
    {
        lock (files.Driver.Gate)
            file.Opens++;
        return file;
    }

    private static FileFacts Hold(FileService files, FileRecord file)
    {
        lock (Holding)
            file.Held = (file.Held.Count > 0 ? file.Held.Handle : OpenFiles.Add(file), file.Held.Count + 1);
        return Describe(files, file);
    }

    private static FileFacts Describe(FileService files, FileRecord file)
    {
        lock (files.Driver.Gate)
            return file.Describe();
    }
}
