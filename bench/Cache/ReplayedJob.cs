using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Cache.Bench;

/// <summary>The engine of <c>rum run</c> under a trace. All pages begin remote, and none ever changes.</summary>
internal sealed unsafe class ReplayedJob : IProcessMemory, IDisposable
{
    private readonly byte* _image = (byte*)NativeMemory.AllocZeroed(Layout.PageSize);
    private readonly JobEngine _engine;
    private readonly AddressSpace _space;

    public ReplayedJob(int cachePages, IReadOnlyCollection<long> pages)
    {
        // A page of zeros would give up its slot.
        *_image = 1;
        var hash = new PageHash(1);
        _engine = new(hash, static () => 0) { Channel = new ReplayedSilo(_image) };
        _engine.Room.Set(0, cachePages);
        _engine.Slots.Add(new SegmentHandle(new(1), 1, default, default), (pages.Count + 1024) & -PageBlock.Pages);
        _space = _engine.Add();
        _space.Memory = this;
        foreach (long page in pages.Order())
        {
            int slot = _engine.Slots.Take(1, out _);
            _engine.Slots[slot].Hash = hash.Of(_image);
            _space.Table[page] = PageEntry.New.At(PagePlace.Remote).WithSlot(slot);
        }
    }

    public long Faults { get; private set; }

    public long Fetched => _engine.Counts.Pages.Fetched;

    public bool HasMoved => true;

    public void Use(long page)
    {
        if (_space.Table[page].IsLocal)
            return;
        Faults++;
        _engine.Faults.Add(_space, page, false, 0);
        while (_engine.Evictor.Finish(0) | _engine.Step(0)) { }
    }

    public int Install(long page, byte* images, int count) => count;

    public bool IsOneMapping(long page, long count) => true;

    public int Unprotect(long page, int count) => 0;

    public void Wake(long page) { }

    public void Poison(long page) => throw new InvalidOperationException($"page {page} is lost");

    public void BeginBatch(ReadOnlySpan<long> pages) { }

    public PageOutcome OutcomeOf(int index) => PageOutcome.Moved;

    public byte* ImageOf(int index) => _image;

    public void EndBatch() { }

    public void Dispose()
    {
        _engine.Dispose();
        NativeMemory.Free(_image);
    }
}
