using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.Pager.Common;
using Rum.Pager.Files;
using Rum.Pager.Heap;
using Rum.Pager.Paging;

namespace Rum.Pager.Session;

/// <summary>
/// What stands between <c>rum_init</c> and <c>rum_end</c>: the council, the pager, the heap and the mapped segments of
/// this process. Members throw <see cref="CallException"/>; all may be called from any thread. How it is put together:
/// <see cref="Start"/>.
/// </summary>
internal sealed partial class RumRuntime
{
    private readonly CouncilSession _session;
    private readonly SiloConnection _silos;
    private readonly SessionFiles _files;
    private readonly Paging.Pager _pager;
    private readonly AnonymousSpace _space;
    private readonly Upkeep _upkeep;
    private readonly MappedSegments _mapped = new();
    private readonly RevokedSegments _revoked;

    private RumRuntime(SiloConnection silos, Paging.Pager pager, SessionFiles files)
    {
        (CouncilSession session, ClientSettings settings) = (silos.Session, silos.Settings);
        (_silos, _session, _pager, _files, Settings) = (silos, session, pager, files, settings);
        _space = new AnonymousSpace(session, pager, settings.Copies);
        Heap = new RemoteHeap(_space);
        Resident = (IResidentAccess)pager;
        Copier = new RemoteCopier(Resident, _mapped);
        var releases = new SegmentReleases(session, _mapped);
        _revoked = new RevokedSegments(session, pager, _mapped, releases);
        Segments = new SegmentMapper(session, pager, Copier, _mapped, releases, _revoked, settings.Copies);
        Versions = new SegmentVersions(session, Segments, releases);
        Statistics = new SessionStatistics(silos, () => pager.Statistics, Heap, files);
        _upkeep = new Upkeep(Heap, (Action)Segments.ReportShrinks + releases.Retry);
        session.SegmentRevoked += _revoked.Add;
        session.SegmentRevoked += files.Revoke;
    }

    /// <summary>The settings it was started with.</summary>
    public ClientSettings Settings { get; }

    /// <summary>The addresses that anonymous memory can have.</summary>
    public (nint Start, long Bytes) AnonymousRange => (_space.BaseAddress, _space.ReservedBytes);

    /// <summary>The heap of anonymous memory.</summary>
    public RemoteHeap Heap { get; }

    /// <summary>The session with the council.</summary>
    public CouncilSession Council => _session;

    /// <summary>Whether the silos ended the session. Who is told so finds none of its memory any more.</summary>
    public bool Expired => _session.IsRevoked;

    /// <summary>The pager, as far as it needn't be asked.</summary>
    public IResidentAccess Resident { get; }

    public RemoteCopier Copier { get; }

    public SegmentMapper Segments { get; }

    public SegmentVersions Versions { get; }

    public SessionStatistics Statistics { get; }

    public SessionFiles Files => _files;

    /// <summary>Frees what any allocating call returned.</summary>
    public void Free(nint address)
    {
        if (Heap.Owns(address))
        {
            RumError error = Heap.Free(address);
            if (error == RumError.BadPointer)
                throw Failures.BadPointer(address);
            Failures.Check(error, $"cannot free 0x{address:x}");
            return;
        }
        Segments.Free(address);
    }

    /// <summary>Writes a segment back and unmaps it.</summary>
    internal void CloseSegment(nint address)
    {
        if (Heap.Owns(address))
            throw new CallException(RumError.BadPointer, $"0x{address:x} is in the heap, not a segment; use rum_free.");
        Segments.Close(address);
    }

    /// <inheritdoc cref="SegmentMapper.Refresh"/>
    internal long RefreshSegment(nint address) =>
        Heap.Owns(address)
            ? throw new CallException(RumError.BadPointer, $"0x{address:x} is in the heap, which needs no refresh.")
            : Segments.Refresh(address);

    /// <summary>Allocates zeros.</summary>
    public nint AllocateZeros(nuint count, nuint size)
    {
        nuint bytes = unchecked(count * size);
        if (size != 0 && bytes / size != count)
            throw new CallException(RumError.InvalidArgument, $"{count} times {size} bytes exceed 64 bits.");
        Failures.CheckAllocation(Heap.AllocateZeroed(bytes, out nint address, out bool zero), bytes);
        if (!zero)
            LibC.MemSet(address, 0, bytes);
        return address;
    }

    /// <summary>Makes an allocation larger or smaller.</summary>
    public nint Reallocate(nint address, nuint size)
    {
        if (!Heap.Owns(address))
            return Segments.Resize(Segments.At(address), size);
        if (Heap.UsableSize(address, out nuint before) != RumError.None)
            throw Failures.BadPointer(address);
        if (Heap.TryResize(address, size))
            return address;
        bool shrinks = size <= before;
        if (shrinks)
            Heap.TryResizeRun(address, size);
        RumError error = shrinks ? Heap.AllocateAtHand(size, out nint moved) : Heap.Allocate(size, out moved);
        // It would do elsewhere, but no silo needs to be asked for that.
        if (shrinks && error == RumError.OutOfMemory)
            return address;
        Failures.CheckAllocation(error, size);
        LibC.MemCpy(moved, address, nuint.Min(before, size));
        Free(address);
        return moved;
    }

    /// <summary>Usable bytes; 0 for a wrong pointer.</summary>
    public nuint UsableSize(nint address)
    {
        if (Heap.Owns(address))
            return Heap.UsableSize(address, out nuint bytes) == RumError.None
                ? bytes
                : throw Failures.BadPointer(address);
        return (nuint)Segments.At(address).Bytes;
    }

    /// <summary>Starts fetching a range.</summary>
    public void Prefetch(nint address, nuint length) => OnRange(address, length, "prefetched", _pager.Prefetch);

    /// <summary>Starts fetching some pages of a range, which are numbered from its start.</summary>
    internal void Prefetch(nint address, nuint length, int[] pages) =>
        OnRange(address, length, "prefetched", (at, bytes) => _pager.Prefetch(at, bytes, pages));

    /// <summary>A pin that lasts only as long as a copy; <see cref="IResidentAccess.EndHold"/> ends it.</summary>
    public void Hold(nint address, long length, nint cancelled)
    {
        RumError error = _pager.OnPins(PagerCommandKind.Hold, address, length, cancelled);
        if (error == RumError.BadPointer)
            _mapped.ThrowIfRevoked(address);
        Failures.Check(error, $"{length} bytes at 0x{address:x} are unavailable");
    }

    /// <summary>Makes a range stay local.</summary>
    public void Pin(nint address, nuint length, nint cancelled = 0)
    {
        OnRange(
            address,
            length,
            "pinned",
            (at, bytes) => _pager.OnPins(PagerCommandKind.Pin, at, bytes, cancelled),
            "a page has reached the limit of 255 nested pins"
        );
        if (Resident.PinsLeaveRoom)
            return;
        _pager.Unpin(address, (long)length);
        throw new CallException(
            RumError.PinBudgetExceeded,
            $"{length} bytes at 0x{address:x} cannot be pinned: {Failures.Explain(RumError.PinBudgetExceeded)}"
        );
    }

    /// <summary>Ends one pin.</summary>
    public void Unpin(nint address, nuint length) =>
        OnRange(address, length, "unpinned", _pager.Unpin, "not all of their pages are pinned");

    /// <summary>Makes a range zeros; whole pages are dropped here and at the silos.</summary>
    public void Discard(nint address, nuint length)
    {
        OnRange(address, length, "discarded", _pager.Discard);
        nint end = address + (nint)length;
        nint first = nint.Min(address + Layout.PageSize - 1 & -Layout.PageSize, end),
            last = nint.Max(end & -Layout.PageSize, first);
        if (first > address)
            LibC.MemSet(address, 0, (nuint)(first - address));
        if (end > last)
            LibC.MemSet(last, 0, (nuint)(end - last));
    }

    /// <summary>Waits until every store before is in the silos; address and length 0: all.</summary>
    public void Flush(nint address, nuint length)
    {
        if (address == 0 && length == 0)
            CheckFlush(_pager.Flush(0, 0), "the flush failed");
        else
            OnRange(address, length, "flushed", _pager.Flush);
    }

    /// <summary>Flushes all but the segments at these sorted addresses.</summary>
    internal void FlushExcept(nint[] skipped) => CheckFlush(_pager.FlushExcept(skipped), "the flush failed");

    /// <summary>Whether a range is remote memory of which a page is not pinned.</summary>
    internal bool MayFault(nint address, long length) => _pager.MayFault(address, length);

    /// <summary>The region that holds an address; null for none. It may be going.</summary>
    internal Paging.Region? RegionOf(nint address) => _pager.RegionOf(address, 1);

    /// <summary>Flushes all and empties the cache.</summary>
    public void FlushCache() => CheckFlush(_pager.FlushAndDrop(0, 0), "the cache could not be flushed");

    // The pager no longer has the changes to a revoked segment, so it finds nothing wrong.
    private void CheckFlush(RumError error, string what)
    {
        Failures.Check(error, what);
        _revoked.ThrowIfChangesAreLost();
    }

    private void OnRange(
        nint address,
        nuint length,
        string what,
        Func<nint, long, RumError> act,
        string? whyInvalid = null
    )
    {
        _mapped.ThrowIfRevoked(address);
        bool known =
            length <= long.MaxValue
            && (
                (Heap.Owns(address) && Heap.Owns(address + (nint)length - 1))
                || Segments.Contains(address, (long)length)
            );
        if (!known || length == 0)
            throw new CallException(
                RumError.BadPointer,
                $"{length} bytes at 0x{address:x} cannot be {what}: they are not remote memory of this process."
            );
        RumError error = act(address, (long)length);
        if (error == RumError.InvalidArgument && whyInvalid is not null)
            throw new CallException(error, $"{length} bytes at 0x{address:x} cannot be {what}: {whyInvalid}.");
        Failures.Check(error, $"{length} bytes at 0x{address:x} cannot be {what}");
    }
}
