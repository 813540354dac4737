using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>
/// The first seam of <see cref="PagerCore"/>: an address space, which is a region of this process or a whole process
/// of a job. Errors are those of userfaultfd, as negative numbers. EAGAIN: the mappings are changing, and nothing
/// succeeds until the pager has learned how. ESTALE: the program has discarded the page that was fetched.
/// </summary>
internal unsafe interface IProcessMemory
{
    const int BatchPagesMax = 256;

    static readonly byte* Zeros = (byte*)NativeMemory.AllocZeroed(PageBlock.Pages * Layout.PageSize);

    /// <summary>Whether the outcomes of the batch are there.</summary>
    bool HasMoved { get; }

    /// <summary>Whether <see cref="TryBeginInstall"/> is worth trying.</summary>
    bool HasWorkers => false;

    /// <summary>Maps frames at missing pages of one mapping, and wakes their threads. Returns how many.</summary>
    int Install(long page, byte* images, int count);

    /// <summary>
    /// Has a worker do that, if that is cheaper. <see cref="PageReader.EndInstall"/> gets the ticket later, but
    /// before any change of the mappings that followed the install. Null images stand for zeros.
    /// </summary>
    bool TryBeginInstall(long page, byte* images, int count, int ticket) => false;

    /// <summary>Installs pages of zeros.</summary>
    int FillZeros(long page, int count) => Install(page, Zeros, count);

    /// <summary>The same for a page that counts as resident, but that the program may have discarded.</summary>
    int Refill(long page) => FillZeros(page, 1);

    /// <summary>A bit for each page of a block that this pager may bring.</summary>
    ulong Reach(long first) => ulong.MaxValue;

    /// <summary>Whether a range lies within one registered mapping.</summary>
    bool IsOneMapping(long page, long count);

    /// <summary>A page with those that the object at an offset in it also covers, if that is known.</summary>
    PageUse UseOf(long page, int offset) => new(page);

    /// <summary>Permits stores, and wakes their threads. Returns 0 on success.</summary>
    int Unprotect(long page, int count);

    /// <summary>Lets the threads that wait for a page fault again.</summary>
    void Wake(long page);

    /// <summary>Makes each touch of a page raise SIGBUS.</summary>
    void Poison(long page);

    /// <summary>Has pages taken away. Until <see cref="EndBatch"/>, no change of the mappings is reported.</summary>
    void BeginBatch(ReadOnlySpan<long> pages);

    PageOutcome OutcomeOf(int index);

    byte* ImageOf(int index);

    /// <summary>The hash of that image, if it was computed already.</summary>
    ulong? HashOf(int index) => null;

    void EndBatch();
}

/// <summary>What became of a page of a batch. The values are those of Rum.Client/Pager/Preload/protocol.h.</summary>
internal enum PageOutcome : byte
{
    /// <summary>It stays, because the mappings are changing.</summary>
    Busy,

    /// <summary>It stays, and will for some time: it is pinned or locked, or cannot be written.</summary>
    Kept,

    /// <summary>The program has discarded it.</summary>
    Missing,
    Moved,
    Copied,

    /// <summary>It has left without an image: it equals its slot, or is zeros and has none.</summary>
    Unchanged,
}
