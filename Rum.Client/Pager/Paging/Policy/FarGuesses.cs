using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>
/// The pages elsewhere that come with a scattered fault: those that followed it before, and the next ones of a stride
/// or those at distances that recur.
/// </summary>
internal sealed class FarGuesses(int successors)
{
    // Looked at for one fault, with those that are local among them.
    private const int SuccessorsMax = 4,
        StepsMax = 64;

    private const int StridePagesMax = 32;

    private readonly SuccessorTable _successors = new(successors);
    private readonly StrideDetector _strides = new(StridePagesMax);
    private readonly OffsetTable _offsets = new();
    private readonly PageSet[] _guesses = new PageSet[SuccessorsMax + StridePagesMax + OffsetTable.Capacity];
    private int _count;
    private int _left;

    /// <summary>
    /// Notes a fault that has brought so many pages of its block. Returns at most <paramref name="most"/> others.
    /// </summary>
    internal ReadOnlySpan<PageSet> After(AddressSpace space, PageUse use, int brought, int most)
    {
        (_count, _left) = (0, most);
        AddSuccessors(space, use with { Page = space.Origin + use.Page });
        if (_strides.Follows(space.Origin + use.Page))
            AddStride(space, use.Page, Math.Abs(_strides.Stride) > brought ? _strides.Window : 0);
        else
            AddOffsets(space, use.Page);
        return _guesses.AsSpan(0, _count);
    }

    private void AddSuccessors(AddressSpace space, PageUse use)
    {
        int wanted = _successors.Missed(use);
        long expected = 0;
        for (int looked = 0; looked < SuccessorsMax && expected == 0; looked++)
        {
            long last = use.Page;
            use = _successors.After(last);
            if (use.Page == last)
                break;
            if (!space.IsRemote(use.Page - space.Origin))
                continue;
            if (wanted-- == 0 || !_successors.IsTrusted(last) || !TryAdd(use with { Page = use.Page - space.Origin }))
                expected = use.Page;
        }

        _successors.Expect(expected);
    }

    private void AddStride(AddressSpace space, long page, int most)
    {
        int added = 0;
        page += _strides.Stride;
        for (int looked = 0; looked < StepsMax; looked++, page += _strides.Stride)
        {
            if (!space.IsRemote(page))
                continue;
            if (added == most || !TryAdd(new(page)))
                break;
            added++;
        }

        _strides.Fetched(added, space.Origin + page);
    }

    private void AddOffsets(AddressSpace space, long page)
    {
        foreach (int offset in _offsets.After(space, page))
        {
            if (_left <= 0 || !space.IsRemote(page + offset))
                continue;
            PageSet pages = PageSet.Of(page + offset);
            if (_count > 0 && _guesses[_count - 1].First == pages.First)
                pages = pages with { Bits = pages.Bits | _guesses[--_count].Bits };
            (_guesses[_count++], _left) = (pages, _left - 1);
        }
    }

    private bool TryAdd(PageUse use)
    {
        PageSet pages = PageSet.Of(use);
        if (pages.Count > _left)
            return false;
        (_guesses[_count++], _left) = (pages, _left - pages.Count);
        return true;
    }
}
