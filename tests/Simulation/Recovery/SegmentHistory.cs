using Rum.Core;
using Rum.Simulation.Client;

namespace Rum.Simulation.Recovery;

/// <summary>
/// The model of one segment. A state has a stamp for each page, 0 for zeros. Writes follow one another, so each state
/// is one moment; more than one is possible only while the outcome of a write is unknown.
/// </summary>
internal sealed class SegmentHistory(SegmentId id, int pages)
{
    // By snapshot: the states that were possible between its request and its snapshot point.
    private readonly Dictionary<ulong, List<ulong[]>> _snapshots = [];
    private List<ulong[]>? _recording;

    public SegmentId Id => id;

    public IReadOnlyList<ulong[]> Possible { get; private set; } = [new ulong[pages]];

    /// <summary>How often it has gone back.</summary>
    public int Recoveries { get; private set; }

    /// <summary>The newest complete snapshot that was taken while it had all its pages; 0 for none.</summary>
    public ulong NewestSnapshot { get; private set; }

    /// <summary>The oldest snapshot to which it may go back; null for <see cref="NewestSnapshot"/>.</summary>
    public ulong? Promised { get; set; }

    /// <summary>Whether going back must lose no acknowledged write.</summary>
    public bool MustLoseNothing { get; set; }

    /// <summary>The states that a snapshot may hold of it; none if it had lost pages.</summary>
    public IReadOnlyList<ulong[]> StatesIn(ulong snapshot) => _snapshots.GetValueOrDefault(snapshot) ?? [];

    public void Become(params ulong[][] states)
    {
        Possible = states;
        _recording?.AddRange(states);
    }

    public void SnapshotBegun(ulong snapshot) => _snapshots[snapshot] = _recording = [.. Possible];

    public void SnapshotCut(ulong snapshot, bool whole)
    {
        _recording = null;
        if (!whole)
            _snapshots.Remove(snapshot);
    }

    public void SnapshotComplete(ulong snapshot)
    {
        if (_snapshots.ContainsKey(snapshot))
            NewestSnapshot = snapshot;
    }

    public void WentBack(ulong snapshot)
    {
        if (snapshot < (Promised ?? NewestSnapshot) || snapshot > NewestSnapshot)
            throw World.Wrong(
                $"{id} went back to snapshot {snapshot}, although snapshot {Promised ?? NewestSnapshot} was complete"
            );
        Recoveries++;
        ulong[][] states =
        [
            .. _snapshots[snapshot].Where(it => !MustLoseNothing || Possible.Any(now => now.SequenceEqual(it))),
        ];
        if (states.Length == 0)
            throw World.Wrong($"an orderly stop has lost acknowledged writes to {id}");
        Become(states);
    }
}
