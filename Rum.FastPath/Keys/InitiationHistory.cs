namespace Rum.FastPath.Keys;

/// <summary>
/// The last authentic initiations, so that a replay costs a look-up. One that is forgotten costs a key agreement once
/// more, and gives its sender nothing.
/// </summary>
internal sealed class InitiationHistory
{
    /// <summary>At least so many are remembered, at most twice as many.</summary>
    public const int Capacity = 1 << 16;

    private HashSet<InitiationId> _newer = [],
        _older = [];

    public bool Contains(InitiationId id) => _newer.Contains(id) || _older.Contains(id);

    public void Add(InitiationId id)
    {
        if (_newer.Count == Capacity)
        {
            (_newer, _older) = (_older, _newer);
            _newer.Clear();
        }
        _newer.Add(id);
    }
}
