namespace Rum.Pager.Jobs;

/// <summary>
/// Notices when the order of changes is unknown. If an mremap into a range is reported, and then a call that
/// frees the range, that call may also have come first and been reported late. <see cref="ChangeQueue"/> can tell if
/// the range had pages, or by markers. The C library's mremap waits for <see cref="Settle"/>, so this takes a direct
/// system call.
/// </summary>
internal sealed class RecentMoves
{
    private const int MovesMax = 256;

    private readonly List<MappingChange> _moves = [];
    private bool _hasDoubt;

    internal bool Any => _moves.Count > 0;

    /// <summary>Returns whether the change may have come before a move that was reported earlier.</summary>
    internal bool Add(MappingChange change)
    {
        if (change.Kind == ChangeKind.Discard)
            return false;
        bool mayBeLate = _moves.Count == MovesMax;
        foreach (MappingChange move in _moves)
            mayBeLate |= move.Fills(change.First, change.Count);
        if (change.Kind == ChangeKind.Remap && _moves.Count < MovesMax)
            _moves.Add(change);
        _hasDoubt |= mayBeLate;
        return mayBeLate;
    }

    /// <summary>The kernel has reported every change so far, so all further ones are later.</summary>
    internal void Settle() => _moves.Clear();

    /// <summary>Whether changes since the last call may have been reported in the wrong order.</summary>
    internal bool TakeDoubt()
    {
        (bool hadDoubt, _hasDoubt) = (_hasDoubt, false);
        return hadDoubt;
    }
}
