using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// Notices that a program locks all of its memory (mlockall). The kernel then touches every accessible page of it, from
/// the lowest address on: all remote memory would be fetched, and what the cache keeps free would be filled. This page
/// lies below ours and is touched first; the rest is locked as it is touched from then on, and left out. Used by the
/// pager thread.
/// </summary>
internal sealed class LockTripwire : IDisposable
{
    // Above what programs have at addresses of their own choice, below where the kernel puts the rest.
    private static readonly nint Low = (nint)1 << 37;

    private readonly Userfaultfd _uffd;
    private readonly LinuxPageMapper _mapper;
    private readonly nint _page;

    internal LockTripwire(Userfaultfd uffd, LinuxPageMapper mapper)
    {
        (_uffd, _mapper) = (uffd, mapper);
        _page = LinuxPageMapper.Reserve(Layout.PageSize, PagerNative.ProtRead | PagerNative.ProtWrite, Low);
        Invariant.Check(uffd.RegisterRange(_page, Layout.PageSize, false) >= 0);
    }

    /// <summary>
    /// Whether a fault was not a program's but the kernel's, on its way through all memory. It goes on then, unless
    /// nothing can keep it from filling the rest: then it waits, and that is reported.
    /// </summary>
    internal bool Takes(nint address, PagerReports reports)
    {
        if (address != _page && !_mapper.IsSlot(address))
            return false;
        int refused = SparseAreas.LockOnTouch();
        if (refused == 0)
            _uffd.WakeRange(address, Layout.PageSize);
        else
            reports.LockingRefused(refused);
        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => SparseAreas.Unmap(_page, Layout.PageSize);
}
