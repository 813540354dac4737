using System.Runtime.InteropServices;

namespace Rum.Native;

// Calls that publish, follow, list and grant names. All block.
internal static unsafe partial class LibRum
{
    /// <summary>Maps a draft for the request's key; a clone of its segment if the request is for 0 bytes.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_draft(AllocateRequest* request, NativeSegment* segment, string? name);

    /// <summary>Flushes, unmaps and publishes a draft. It is freed if that fails.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_publish(nint draft, int kind, out ulong version);

    /// <summary>Maps the next published version; 0 for failure.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rum_open_next(string name, ref ulong version, ref long length, double waitSeconds);

    /// <summary>The caller frees the list.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_list_names(string prefix, NativeName** list, out int count);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_set_grant(string name, string tenant, int on);
}
