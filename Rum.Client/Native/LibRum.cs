using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.Native;

/// <summary>
/// The part of librum.so that the .NET API uses, under its C names. Every function but the counters returns a
/// <c>RumError</c> number, 0 for
/// success; the text of the last failure of the calling thread is <see cref="rum_last_error"/>. Only
/// <see cref="rum_client_file_start"/> calls back into managed code. "Blocks" means: may wait for a round trip, a page
/// or, at worst, for ever; the garbage collector runs on meanwhile.
/// </summary>
internal static unsafe partial class LibRum
{
    private const string Library = "rum";

    static LibRum() => LibraryLoader.Register(Library);

    /// <summary>
    /// Sets one of the settings that <see cref="rum_init"/> else takes from the environment, under the environment's
    /// name; null unsets it.
    /// </summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_configure(string name, string? value);

    /// <summary>Starts the process's runtime and session. Blocks. AlreadyInitialized: there is one.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_init(string? machines);

    /// <summary>Flushes what is named, frees what is anonymous, ends the session. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_end();

    /// <summary>0 while the session lives, else the error that each call answers from now on.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_state();

    /// <summary>Waits for the council to answer a heartbeat, and counts the silos of the view. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_probe(int patienceMs, out int serving, out int dead);

    /// <summary>The lease that the council has granted; 0 without a session.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_lease_ms();

    /// <summary>1 if a range is remote memory of which a page is not pinned, else 0.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_may_fault(nint address, long length);

    /// <summary>Makes a segment of its own and maps it. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_allocate(
        AllocateRequest* request,
        NativeSegment* segment,
        string? name,
        int kind
    );

    /// <summary>Opens a named segment and maps it. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_open(
        ulong keyHigh,
        ulong keyLow,
        int write,
        NativeSegment* segment,
        string? name,
        int kind
    );

    /// <summary>Clones the segment at an address and maps the clone; key 0 for an anonymous one. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_client_clone(
        nint source,
        ulong keyHigh,
        ulong keyLow,
        NativeSegment* segment,
        string? name,
        int kind
    );

    /// <summary>Frees a named segment. Blocks. NotFound: there is none.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_delete(ulong keyHigh, ulong keyLow);

    /// <summary>Blocks until a name's state differs, or ends with Timeout once the last argument is not 0.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_watch(
        ulong keyHigh,
        ulong keyLow,
        ref ulong version,
        ref long length,
        ref int lost,
        ref int cancelled
    );

    /// <summary>Named: flushes, unmaps and closes. Anonymous: frees. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_close(nint address);

    /// <summary>Changes the length in place. Blocks. No other call may use what is cut off meanwhile.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_resize(nint address, long bytes, NativeSegment* segment);

    /// <summary>
    /// Drops the clean local pages, so that later reads see at least the writer's last flush. Blocks.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_refresh(nint address);

    /// <summary>The same, and it asks the council for the length and the view. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_refresh(nint address, out long length);

    /// <summary>A number that changes whenever a flush advances.</summary>
    [LibraryImport(Library)]
    internal static partial long rum_client_flush_progress();

    /// <summary>
    /// Returns when every earlier store to the range is acknowledged; address and length 0: to everything. Blocks.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_flush(nint address, nuint length);

    /// <summary>Flushes everything but the segments at these sorted addresses. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_flush_except(ReadOnlySpan<nint> skipped, int count);

    /// <summary>Flushes everything and empties the cache. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_flush_cache();

    /// <summary>Makes a range zeros; whole pages are dropped here and at the silos. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_discard(nint address, nuint length);

    /// <summary>Starts fetching a range.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_prefetch(nint address, nuint length);

    /// <summary>
    /// Makes a range resident and keeps it so. Blocks. PinBudgetExceeded: the cache can't hold it beside the other
    /// pins.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_pin(nint address, nuint length);

    /// <summary>Ends one pin of exactly this range.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_unpin(nint address, nuint length);

    /// <summary>
    /// As <see cref="rum_pin"/> for as long as a copy takes, from the part of the cache that lasting pins leave to
    /// copies.
    /// </summary>
    /// <remarks>If it lasts, it is a <see cref="rum_pin"/>. It fails soon after it is cancelled.</remarks>
    [LibraryImport(Library)]
    internal static partial int rum_client_hold(nint address, long length, int lasts, ref int cancelled);

    /// <summary>Starts fetching some pages of a range, which are numbered from its start.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_prefetch_pages(
        nint address,
        long length,
        ReadOnlySpan<int> pages,
        int count
    );

    /// <summary>Ends a <see cref="rum_client_hold"/>; without the pager.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_end_hold(nint address, long length);

    /// <summary>
    /// Keeps a range resident when all of it is, else Pending at once. Without the pager, so it takes well below 100
    /// ns.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_try_pin(nint address, long length);

    /// <summary>Ends what <see cref="rum_client_try_pin"/> began.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_try_unpin(nint address, long length);

    /// <summary>Copies out of remote memory. Blocks where pages are absent.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_read(nint address, void* to, long length);

    /// <summary>
    /// As <see cref="rum_client_read"/> when the whole range is resident, else Pending at once and nothing copied.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_try_read(nint address, void* to, long length);

    /// <summary>Copies into remote memory. Blocks where pages are absent.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_write(nint address, void* from, long length);

    /// <summary>
    /// As <see cref="rum_client_write"/> when the whole range is resident, else Pending at once and nothing copied.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_try_write(nint address, void* from, long length);

    /// <summary>Counters as of now.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_statistics(ClientStatistics* statistics);

    /// <summary>
    /// The text of this thread's last failure, UTF-8; owned by the library, valid until the thread's next call.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial byte* rum_last_error();

    /// <summary>Allocates from the heap of anonymous memory; 0 for failure. Mostly without a round trip.</summary>
    [LibraryImport(Library)]
    internal static partial nint rum_alloc(nuint size);

    /// <summary>As <see cref="rum_alloc"/> at a multiple of a power of two.</summary>
    [LibraryImport(Library)]
    internal static partial nint rum_aligned_alloc(nuint alignment, nuint size);

    /// <summary>Allocates zeros.</summary>
    [LibraryImport(Library)]
    internal static partial nint rum_calloc(nuint count, nuint size);

    /// <summary>Makes an allocation larger or smaller, in place or elsewhere.</summary>
    [LibraryImport(Library)]
    internal static partial nint rum_realloc(nint address, nuint size);

    /// <summary>Frees anything that an allocating call returned.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_free(nint address);

    /// <summary>Usable bytes of an allocation; 0 for a wrong address.</summary>
    [LibraryImport(Library)]
    internal static partial nuint rum_usable_size(nint address);

    /// <summary>The code of this thread's last failure.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_last_error_code();

    /// <summary>Opens a directory of files; 0 for failure. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rum_dir_open(string name, int mode, uint flags, double waitSeconds);

    /// <summary>Closes it. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_dir_close(nint directory);

    /// <summary>The token of its last writer, or less than 0: an error with the sign turned. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial long rum_client_dir_last_token(nint directory);

    /// <summary>Deletes a directory with all its files. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_dir_delete(string name);

    /// <summary>
    /// Its files, as Abi/FileExports.cs says; returns the bytes of all, or less than 0: an error with the sign
    /// turned.
    /// </summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial long rum_client_dir_list(nint directory, string prefix, byte* to, long bytes);

    /// <summary>Opens a file; 0 for failure. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rum_file_open(nint directory, string name, int create);

    /// <summary>Closes it. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_file_close(nint file);

    /// <summary>Deletes a file. Blocks.</summary>
    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int rum_file_delete(nint directory, string name);

    /// <summary>Its length, or less than 0: an error with the sign turned.</summary>
    [LibraryImport(Library)]
    internal static partial long rum_file_length(nint file);

    /// <summary>Stores its length. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_file_flush(nint file);

    /// <summary>Makes it longer or shorter. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_file_set_length(nint file, ulong length);

    /// <summary>Makes a range zeros. Blocks.</summary>
    [LibraryImport(Library)]
    internal static partial int rum_file_discard(nint file, ulong offset, ulong length);

    /// <summary>
    /// Begins to read or write. Pending: <paramref name="done"/> is called later; else it has ended with this, and
    /// isn't. <paramref name="depth"/>: of ends that are being told, one within the other. It may call functions for
    /// other operations that it finds ended.
    /// </summary>
    [LibraryImport(Library)]
    internal static partial int rum_client_file_start(
        nint file,
        long offset,
        void* buffer,
        long length,
        int write,
        int depth,
        int awaited,
        delegate* unmanaged[Cdecl]<nint, long, int, void> done,
        nint state,
        long* bytes
    );
}
