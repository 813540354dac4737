using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Native;

// Directories as trees. Abi/TreeExports.cs and Abi/NodeExports.cs document these calls. Most of them block.
internal static unsafe partial class LibRum
{
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_files_start(string name);

    [LibraryImport(Library)]
    internal static partial int rum_client_files_end();

    [LibraryImport(Library)]
    internal static partial int rum_client_tree_anonymous(out nint directory);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_tree_version(string name, out nint directory, out ulong version);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_tree_draft(
        string name,
        long bytes,
        int copies,
        out nint directory,
        out ulong version
    );

    [LibraryImport(Library)]
    internal static partial int rum_client_tree_publish(nint directory);

    [LibraryImport(Library)]
    internal static partial int rum_client_tree_capacity(
        nint directory,
        out long total,
        out long free,
        out long files,
        out long filesMax
    );

    [LibraryImport(Library)]
    internal static partial int rum_client_node_root(nint directory, FileFacts* facts);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_node_lookup(nint folder, string name, FileFacts* facts);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_node_create(nint folder, string? name, FileFacts* facts);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_release(nint node, long count);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_describe(nint node, FileFacts* facts);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_set(nint node, FileChanges what, FileFacts* to);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_flush(nint node, int withStamps);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_tidy(nint node);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_node_link(nint node, nint folder, string name, int replaces);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_node_unlink(nint folder, string name);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_node_rename(nint folder, string name, nint to, string newName, int replaces);

    [LibraryImport(Library)]
    internal static partial int rum_client_node_list(nint folder, byte** list, out int bytes);

    /// <summary>Returns the bytes, or less than 0: an error with the sign turned.</summary>
    [LibraryImport(Library)]
    internal static partial long rum_file_read(nint file, long offset, byte* to, nuint length);

    /// <inheritdoc cref="rum_file_read"/>
    [LibraryImport(Library)]
    internal static partial long rum_file_write(nint file, long offset, byte* from, nuint length);
}
