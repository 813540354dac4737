using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Files;
using Rum.Pager.Session;
using static Rum.Pager.Abi.FileExports;

namespace Rum.Pager.Abi;

/// <summary>
/// Entry points for whole directories, for the .NET API's <c>FileTree</c>. Not part of the C ABI. Each returns 0 or an
/// error code.
/// </summary>
internal static unsafe class TreeExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_files_start")]
    private static int Start(byte* name) => LastError.Try(() => ProcessRuntime.StartFiles(TextOf(name)));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_files_end")]
    private static int End() => LastError.Try(static () => ProcessRuntime.EndFiles(CloseHandles));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_tree_anonymous")]
    private static int OpenAnonymous(nint* directory) =>
        Try(files => *directory = Directories.Add(files.OpenAnonymous("", 0, 0)));

    /// <summary>The handle is 0 if the name's segment is not published.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_tree_version")]
    private static int OpenVersion(byte* name, nint* directory, ulong* version) =>
        Try(files =>
        {
            var (key, tag) = SegmentExports.Resolve(Arguments.ReadName(name));
            RemoteDirectory? open = files.OpenVersion(TextOf(name), key, tag);
            (*directory, *version) = open is null ? (0, 0) : (Directories.Add(open), open.Handle.Segment.Value);
        });

    /// <inheritdoc cref="FileDrafts.Begin"/>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_tree_draft")]
    private static int Draft(byte* name, long bytes, int copies, nint* directory, ulong* version) =>
        Try(files =>
        {
            var (key, tag) = SegmentExports.ResolveNew(name);
            RemoteDirectory draft = new FileDrafts(ProcessRuntime.Council, files).Begin(
                TextOf(name),
                key,
                tag,
                bytes,
                copies
            );
            (*directory, *version) = (Directories.Add(draft), draft.Handle.Segment.Value);
        });

    [UnmanagedCallersOnly(EntryPoint = "rum_client_tree_publish")]
    private static int Publish(nint directory) =>
        Try(files => new FileDrafts(ProcessRuntime.Council, files).Publish(Directories[directory]));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_tree_capacity")]
    private static int Capacity(nint directory, long* total, long* free, long* files, long* filesMax) =>
        Try(service =>
        {
            RemoteDirectory open = Directories[directory];
            (*total, *free) = DirectoryCapacity.Measure(ProcessRuntime.Council, service, open);
            (*files, *filesMax) = (open.Table.Count, DirectoryFormat.TablePagesMax * DirectoryFormat.EntriesPerPage);
        });

    private static string TextOf(byte* text) => Marshal.PtrToStringUTF8((nint)text)!;
}
