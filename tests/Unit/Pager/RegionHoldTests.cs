using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>Holds of applications while the pager takes pages beside them.</summary>
public sealed unsafe class RegionHoldTests : IDisposable
{
    private const int Pages = 16,
        Held = 5;
    private readonly Region _region = new(
        new Tables(),
        0,
        1 << 20,
        new RegionOptions(
            new SegmentHandle(new SegmentId(1), 1, default, default),
            Pages * Layout.PageSize,
            Pages * Layout.PageSize,
            false,
            true
        ),
        LaneSet.Single
    );

    public RegionHoldTests()
    {
        for (int page = 0; page < Pages; page++)
            _region.Set(page, default(PageWord).ZeroFill(page + 1));
    }

    [Fact]
    public void A_page_that_is_held_can_be_used_while_its_neighbours_go()
    {
        _region.Shared.Hold(Held, Held + 1);
        Assert.Equal(Held, _region.Shared.Leave(0, Pages));
        Assert.True(_region.Shared.TryHold(Held, Held + 1));
        Assert.False(_region.Shared.TryHold(Held - 1, Held));
        _region.Shared.Left(0);
    }

    [Fact]
    public void A_page_that_goes_can_not_be_held_until_the_pager_has_said_where_it_is()
    {
        Assert.Equal(Pages, _region.Shared.Leave(0, Pages));
        Assert.False(_region.Shared.TryHold(Held, Held + 1));
        _region.Shared.Left(0);
        Assert.True(_region.Shared.TryHold(Held, Held + 1));
    }

    public void Dispose() => _region.Shared.Release();

    private sealed class Tables : IPageMapper
    {
        public bool Moves => true;

        public bool MovesZeroPages => true;

        public long NowNs => 0;

        public byte* Slots => null;

        public void* OpenTable(long bytes) => NativeMemory.AllocZeroed((nuint)bytes);

        public void CloseTable(void* table, long bytes) => NativeMemory.Free(table);

        public RumError OpenRegion(long reservedBytes, long bytes, bool readOnly, out nint address) =>
            throw new NotSupportedException();

        public RumError ResizeRegion(nint address, long oldBytes, long newBytes, bool readOnly) =>
            throw new NotSupportedException();

        public void CloseRegion(nint address, long reservedBytes) => throw new NotSupportedException();

        public void BackSlots(int slot, int count) => throw new NotSupportedException();

        public void UnbackSlots(int slot, int count) => throw new NotSupportedException();

        public MapOutcome MoveIn(nint page, int slot, int count, out int done) => throw new NotSupportedException();

        public MapOutcome MoveOut(int slot, nint page, int count, out int done) => throw new NotSupportedException();

        public MapOutcome CopyIn(nint page, byte* source, int count, out int done) => throw new NotSupportedException();

        public MapOutcome Zero(nint page, int count, out int done) => throw new NotSupportedException();

        public void Protect(nint page, bool on) => throw new NotSupportedException();

        public void Drop(nint page, long count) => throw new NotSupportedException();

        public void Wake(nint page) => throw new NotSupportedException();

        public void Poison(nint page) => throw new NotSupportedException();

        public byte* View(nint page) => throw new NotSupportedException();
    }
}
