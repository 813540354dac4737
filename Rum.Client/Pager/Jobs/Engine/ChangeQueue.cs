using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Puts the changes of a process's mappings back in order. The kernel reports each after it has released its lock, so
/// with direct system calls an mremap into a range can be reported before the call that freed the range.
/// If that range had no pages, the markers tell whether the call has taken those of the mremap.
/// </summary>
internal sealed class ChangeQueue(PageTable table, Action<MappingChange> apply, IPageMarkers? markers = null)
{
    private const int SourcesMax = 256,
        WaitingMax = 4096;

    private readonly List<(MappingChange Change, bool MayBeLate)> _waiting = [];

    // An mremap reports the unmapping of its source after the move, unless it keeps the source mapped.
    private readonly List<(MappingChange Unmap, bool IsReused)> _sources = [];

    internal bool IsEmpty => _waiting.Count == 0;

    /// <param name="mayBeLate">See <see cref="RecentMoves.Add"/>.</param>
    internal void Add(MappingChange change, bool mayBeLate = false) => _waiting.Add((change, mayBeLate));

    /// <summary>Applies the changes that wait for no other.</summary>
    internal void Apply() => TryApply();

    /// <summary>Applies the rest too, because the kernel has no more to report. It stops if that changes.</summary>
    internal void ApplyAll()
    {
        if (!TryApply())
            return;
        while (!IsEmpty)
        {
            ShortenFirst();
            if (!TryApplyAt(0))
                return;
        }
    }

    // Before Linux 6.15, an mremap that moves and shrinks reports its former length. Pages that are still in its way
    // then belong to the destination's neighbors, and the unmapping of its source has the true length.
    private void ShortenFirst()
    {
        MappingChange move = _waiting[0].Change;
        int source = 1;
        while (source < _waiting.Count && !IsUnmapAt(source, move.First))
            source++;
        if (move.Kind != ChangeKind.Remap || source == _waiting.Count)
            return;
        long kept = _waiting[source].Change.Count;
        if (kept >= move.Count || !HasPages(move.To + kept, move.To + move.Count))
            return;
        // The part that it dropped is reported in between, if that was registered.
        bool isDropped = !HasPages(move.First + kept, move.End);
        for (int i = 1; i < source; i++)
            isDropped |= IsUnmapAt(i, move.First + kept) && _waiting[i].Change.End == move.End;
        if (isDropped)
            _waiting[0] = (move with { Count = kept }, _waiting[0].MayBeLate);
    }

    private bool IsUnmapAt(int index, long page) =>
        _waiting[index].Change is { Kind: ChangeKind.Unmap } unmap && unmap.First == page;

    private bool TryApply()
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            if (MustWait(i) && _waiting.Count < WaitingMax)
                continue;
            if (!TryApplyAt(i))
                return false;
            i = -1;
        }
        return true;
    }

    private bool MustWait(int index)
    {
        MappingChange change = _waiting[index].Change;
        for (int i = 0; i < index; i++)
        {
            MappingChange earlier = _waiting[i].Change;
            bool follows =
                change.Fills(earlier.First, earlier.Count)
                || earlier.Kind != ChangeKind.Discard && change.Empties(earlier.First, earlier.Count)
                || change.Kind == ChangeKind.Discard && earlier.Fills(change.First, change.Count);
            if (follows)
                return true;
        }
        return change.Kind == ChangeKind.Remap && HasPages(change.To, change.To + change.Count);
    }

    // Zeros that are on their way ahead of a scan need not lie in any mapping.
    private bool HasPages(long first, long end)
    {
        for (long page = table.NextUsed(first, end); page < end; page = table.NextUsed(page + 1, end))
            if (table[page].AtRest() != default)
                return true;
        return false;
    }

    // False: the markers cannot be trusted until the kernel has reported everything.
    private bool TryApplyAt(int index)
    {
        (MappingChange change, bool mayBeLate) = _waiting[index];
        (long first, long end) = (change.End, change.End);
        if (mayBeLate && markers is not null && _waiting.Count < WaitingMax && HasPages(change.First, change.End))
        {
            if (markers.HasUnreadChange())
                return false;
            (first, end) = FindSpared(index, markers);
            if (markers.HasUnreadChange())
                return false;
        }
        _waiting.RemoveAt(index);
        if (change.Kind == ChangeKind.Remap)
            AddSource(change);
        if (change.Kind == ChangeKind.Unmap && TakeReusedSource(change))
            return true;
        if (first > change.First)
            apply(change.Part(change.First, first));
        if (end < change.End)
            apply(change.Part(end, change.End));
        return true;
    }

    // The part of a change's range whose remote pages still have their markers, and so arrived after it.
    private (long First, long End) FindSpared(int index, IPageMarkers markers)
    {
        MappingChange change = _waiting[index].Change;
        (long first, long end, long from, ulong marked) = (change.End, change.End, -PageBlock.Pages, 0);
        for (long page = change.First; (page = table.NextUsed(page, change.End)) < change.End; page++)
        {
            if (table[page].AtRest().Place != PagePlace.Remote || PlaceAfterOthers(index, page) is not { } place)
                continue;
            if ((ulong)(place - from) >= PageBlock.Pages)
                (from, marked) = (place, markers.MarkedFrom(place));
            if ((marked >> (int)(place - from) & 1) != 0)
                (first, end) = (Math.Min(first, page), page + 1);
        }
        return (first, end);
    }

    // Where the other waiting changes have moved a page; null if they have moved another onto it.
    private long? PlaceAfterOthers(int index, long page)
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            MappingChange other = _waiting[i].Change;
            if (i == index || other.Kind != ChangeKind.Remap)
                continue;
            if (other.Fills(page, 1))
                return null;
            page += other.Empties(page, 1) ? other.To - other.First : 0;
        }
        return page;
    }

    private void AddSource(MappingChange remap)
    {
        for (int i = 0; i < _sources.Count; i++)
            if (remap.Fills(_sources[i].Unmap.First, _sources[i].Unmap.Count))
                _sources[i] = (_sources[i].Unmap, true);
        if (_sources.Count == SourcesMax)
            _sources.RemoveAt(0);
        _sources.Add((new(ChangeKind.Unmap, remap.First, remap.Count), false));
    }

    // True: it only repeats that an mremap has left a range, which holds other pages by now.
    private bool TakeReusedSource(MappingChange unmap)
    {
        if (_sources.Remove((unmap, true)))
            return true;
        for (int i = _sources.Count - 1; i >= 0; i--)
            if (!_sources[i].IsReused && _sources[i].Unmap.Empties(unmap.First, unmap.Count))
                _sources.RemoveAt(i);
        return false;
    }
}
