using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>What becomes of a segment's slots.</summary>
internal enum SlotUse
{
    /// <summary>They are taken and rewritten.</summary>
    Open,

    /// <summary>Their pages move to other segments, so that this one can be freed.</summary>
    Draining,

    /// <summary>The silos have lost some of them. No page that is local relies on one any more.</summary>
    Lost,
}

/// <summary>One anonymous segment of a job, as the slots from <see cref="First"/> on.</summary>
internal sealed unsafe class SlotSegment(SegmentHandle handle, int first, int pages) : IDisposable
{
    private const int WordBits = 64;

    // So many words are searched for a long run before a short one will do.
    private const int SearchWords = 32;

    // Neither takes memory before it is touched.
    private readonly SlotRecord* _records = (SlotRecord*)NativeMemory.Alloc((nuint)pages, (nuint)sizeof(SlotRecord));
    private readonly ulong* _taken = (ulong*)NativeMemory.AllocZeroed((nuint)(pages / WordBits), sizeof(ulong));
    private int _cursor;

    internal SegmentHandle Handle => handle;

    internal int First => first;

    /// <summary>A multiple of 64.</summary>
    internal int Pages => pages;

    internal int Used { get; private set; }

    internal SlotUse Use { get; set; }

    /// <summary>The share of its slots that can be taken.</summary>
    internal double FreeShare => Use == SlotUse.Open ? 1 - (double)Used / pages : 0;

    internal ref SlotRecord this[int slot] => ref _records[slot - first];

    /// <summary>Takes up to <paramref name="wanted"/> adjacent slots, at most 64. One must be free.</summary>
    internal int Take(int wanted, out int count)
    {
        Invariant.Check(Used < pages);
        int start = count = 0;
        for (int looked = 0; count < wanted && (count == 0 || looked < SearchWords); looked++)
        {
            (int bit, int length) = FrameSet.Longest(~_taken[_cursor], wanted);
            if (length > count)
                (count, start) = (Math.Min(length, wanted), _cursor * WordBits + bit);
            if (count < wanted)
                _cursor = (_cursor + 1) % (pages / WordBits);
        }
        _taken[start / WordBits] |= ulong.MaxValue >> (WordBits - count) << start;
        Used += count;
        new Span<SlotRecord>(_records + start, count).Fill(new() { Write = SlotRecord.NoWrite });
        return first + start;
    }

    internal void Free(int slot)
    {
        _taken[(slot - first) / WordBits] &= ~(1UL << slot);
        Used--;
    }

    public void Dispose()
    {
        NativeMemory.Free(_records);
        NativeMemory.Free(_taken);
    }
}
