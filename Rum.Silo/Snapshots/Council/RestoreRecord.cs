using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>The restore that is under way, or one that ended early.</summary>
internal sealed class RestoreRecord
{
    /// <summary>Who restores; 0: it ended early.</summary>
    public required SessionId Session;

    /// <summary>The snapshot's name.</summary>
    public required string Snapshot;

    /// <summary>When it was begun, Unix time in milliseconds.</summary>
    public required long TimeMs;

    /// <summary>Whether its segments take the places of those that have their keys.</summary>
    public required bool Replaces;

    public byte Percent;

    /// <summary>Invariant: while it is under way, those of the named segments that its session owns.</summary>
    public SortedSet<SegmentName> Keys = [];

    public bool UnderWay => Session.Value != 0;
}
