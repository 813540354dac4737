using System.Runtime.InteropServices;

namespace Rum.Native;

// Calls on a mapped segment that wait for no silo.
internal static unsafe partial class LibRum
{
    /// <summary>Fills in a view for <see cref="rum_client_copy_value"/>.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_open_view(nint address, long* view);

    /// <summary>Makes the segment's views expire, and waits for the copies that are under way.</summary>
    [LibraryImport(Library)]
    internal static partial void rum_client_end_views(nint address);

    /// <summary>No collection may stop a thread in here, because the pager may be waiting for it.</summary>
    [LibraryImport(Library), SuppressGCTransition]
    internal static partial ValueCopy rum_client_copy_value(
        long* view,
        long offset,
        void* value,
        int bytes,
        int writes
    );

    /// <summary>The id of the silo that has the first copy of a page, or 0.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_silo_of(nint address);

    /// <summary>1 if a part of the segment lies in a lost shard, otherwise 0.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_is_lost(nint address);
}
