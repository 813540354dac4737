using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// Keeps pages from leaving while the kernel may be writing to them for I/O. No read can begin in a page that is
/// write-protected, so pages are protected first, and the program is examined then. That takes long, so the pages of
/// several blocks form one batch.
/// </summary>
/// <param name="io">Null if the program pins the buffers of such I/O.</param>
internal sealed class IoGuard(IPageMapper mapper, IProgramIo? io)
{
    internal const int BlocksMax = 64;

    // After a page had to be copied, batches expect more of them for so long.
    private const long CopiesNs = 10_000_000_000;

    private readonly GuardedBlock[] _blocks = new GuardedBlock[BlocksMax];
    private int _count;
    private long _copiesUntilNs;
    private bool? _mayMove,
        _mayCopy;

    /// <inheritdoc cref="IProgramIo.CanExamine"/>
    internal bool CanExamine => io?.CanExamine != false;

    /// <summary>Whether the writable pages of this batch must go through <see cref="Add"/>.</summary>
    internal bool IsNeeded { get; private set; }

    /// <summary>Whether I/O has kept a page of this batch.</summary>
    internal bool HasRefused { get; private set; }

    internal ReadOnlySpan<GuardedBlock> Blocks => _blocks.AsSpan(0, _count);

    /// <summary>The number of pages in <see cref="Blocks"/>.</summary>
    internal int Pages { get; private set; }

    /// <summary>Begins a batch. False: this thread cannot evict now.</summary>
    internal bool TryBegin(long nowNs)
    {
        bool concernsMoves = io?.ConcernsMoves(nowNs) == true;
        (_mayMove, _mayCopy, HasRefused) = (concernsMoves ? null : true, null, false);
        IsNeeded = io is not null && (concernsMoves || !mapper.Moves || nowNs < _copiesUntilNs);
        return !IsNeeded || CanExamine;
    }

    /// <summary>Claims and protects those of a block's pages that are not pinned or held.</summary>
    internal void Add(Region region, ReadOnlySpan<long> pages)
    {
        (ulong chosen, ulong claimed, long first) = (0, 0, PageSet.Of(pages[0]).First);
        foreach (long page in pages)
        {
            chosen |= PageSet.Of(page).Bits;
            claimed |= region.Shared.TryClaim(page) ? PageSet.Of(page).Bits : 0;
        }

        for (ulong left = claimed; left != 0; )
        {
            int offset = BitOperations.TrailingZeroCount(left),
                count = BitOperations.TrailingZeroCount(~(left >> offset));
            mapper.ProtectRun(region.AddressOf(first + offset), count);
            left &= ~PageSet.Run(offset, count);
        }

        _blocks[_count++] = new(region, new(first, chosen), new(first, claimed));
        Pages += pages.Length;
    }

    internal bool MayMove()
    {
        _mayMove ??= !io!.MayWrite(moves: true, mapper.NowNs);
        HasRefused |= !_mayMove.Value;
        return _mayMove.Value;
    }

    /// <summary>For a protected page. Outside <see cref="Blocks"/>, the answer holds only for that one.</summary>
    internal bool MayCopy()
    {
        if (io is null)
            return true;
        _copiesUntilNs = mapper.NowNs + CopiesNs;
        if (!io.CanExamine)
            return false;
        if (_mayCopy is null || !IsNeeded)
            _mayCopy = !io.MayWrite(moves: false, mapper.NowNs);
        HasRefused |= !_mayCopy.Value;
        return _mayCopy.Value;
    }

    /// <summary>Gives the pages that have stayed back to the program.</summary>
    internal void End()
    {
        foreach ((Region region, _, PageSet claimed) in Blocks)
        {
            foreach (long page in claimed)
            {
                if (!region[page].IsLocal)
                    continue;
                mapper.Protect(region.AddressOf(page), false);
                region.Shared.MarkPresent(page, 1);
            }
        }

        _blocks.AsSpan(0, _count).Clear();
        (_count, Pages) = (0, 0);
    }
}

/// <summary>The pages of a block that should leave, and those of them that are claimed and write-protected.</summary>
internal readonly record struct GuardedBlock(Region Region, PageSet Chosen, PageSet Claimed);
