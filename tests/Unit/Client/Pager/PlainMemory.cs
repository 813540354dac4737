using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>
/// A machine for the engine out of plain memory and a clock that runs by calls. Counts what the engine looks at.
/// </summary>
internal sealed unsafe class PlainMemory : IPageMapper, IDisposable
{
    private const int Access = Mappings.PROT_READ | Mappings.PROT_WRITE;

    private readonly HashSet<nint> _mapped = [];
    private readonly List<(nint Address, long Bytes)> _areas = [];

    public PlainMemory(int cachePages)
    {
        Slots = (byte*)Map((long)PagerEngine.SlotsFor(cachePages) << Layout.PageShift);
    }

    public bool Moves { get; init; } = true;

    public bool MovesZeroPages => Moves;

    public long NowNs { get; set; } = 1;

    public byte* Slots { get; }

    /// <summary>Pages that were looked at where they are mapped.</summary>
    public long Looks { get; private set; }

    /// <summary>Pages whose touch was given up.</summary>
    public List<nint> Poisoned { get; } = [];

    /// <summary>Mapped pages whose stores are held off.</summary>
    public HashSet<nint> Protected { get; } = [];

    public bool IsMapped(nint page) => _mapped.Contains(page);

    public RumError OpenRegion(long reservedBytes, long bytes, bool readOnly, out nint address)
    {
        address = Map(reservedBytes);
        return RumError.None;
    }

    public RumError ResizeRegion(nint address, long oldBytes, long newBytes, bool readOnly) => RumError.None;

    public void CloseRegion(nint address, long reservedBytes) =>
        _mapped.RemoveWhere(page => page >= address && page - address < reservedBytes);

    public void* OpenTable(long bytes) => (void*)Map(bytes);

    public void CloseTable(void* table, long bytes) { }

    public void BackSlots(int slot, int count) =>
        new Span<byte>(Slots + ((long)slot << Layout.PageShift), count << Layout.PageShift).Clear();

    public void UnbackSlots(int slot, int count) { }

    public MapOutcome MoveIn(nint page, int slot, int count, out int done) =>
        CopyIn(page, Slots + ((long)slot << Layout.PageShift), count, out done);

    public MapOutcome MoveOut(int slot, nint page, int count, out int done)
    {
        for (done = 0; done < count; done++)
        {
            nint at = page + (done << Layout.PageShift);
            if (!Unmap(at))
                return MapOutcome.Missing;
            Copy(Slots + ((long)(slot + done) << Layout.PageShift), (byte*)at);
        }

        return MapOutcome.Done;
    }

    public MapOutcome CopyIn(nint page, byte* source, int count, out int done)
    {
        for (done = 0; done < count; done++)
        {
            nint at = page + (done << Layout.PageShift);
            if (!_mapped.Add(at))
                return MapOutcome.Exists;
            Copy((byte*)at, source + ((long)done << Layout.PageShift));
        }

        return MapOutcome.Done;
    }

    public MapOutcome Zero(nint page, int count, out int done)
    {
        for (done = 0; done < count; done++)
        {
            nint at = page + (done << Layout.PageShift);
            if (!_mapped.Add(at))
                return MapOutcome.Exists;
            new Span<byte>((void*)at, Layout.PageSize).Clear();
        }

        return MapOutcome.Done;
    }

    public void Protect(nint page, bool on) => _ = on ? Protected.Add(page) : Protected.Remove(page);

    public void Drop(nint page, long count)
    {
        for (long i = 0; i < count; i++)
            Unmap(page + (nint)(i << Layout.PageShift));
    }

    public void Wake(nint page) { }

    public void Poison(nint page) => Poisoned.Add(page);

    public byte* View(nint page)
    {
        Looks++;
        return (byte*)page;
    }

    public void Dispose()
    {
        foreach ((nint address, long bytes) in _areas)
            SparseAreas.Unmap(address, bytes);
    }

    private bool Unmap(nint page)
    {
        Protected.Remove(page);
        return _mapped.Remove(page);
    }

    private nint Map(long bytes)
    {
        nint address = SparseAreas.Map(bytes, Access);
        Assert.NotEqual(-1, address);
        _areas.Add((address, bytes));
        return address;
    }

    private static void Copy(byte* to, byte* from) =>
        new ReadOnlySpan<byte>(from, Layout.PageSize).CopyTo(new Span<byte>(to, Layout.PageSize));
}
