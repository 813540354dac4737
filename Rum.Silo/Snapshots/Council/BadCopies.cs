namespace Rum.Silo.StateMachine;

/// <summary>
/// The shards of one snapshot that a silo should have but does not have intact. The silo stays among their savers until
/// they are repaired, because recovery can still use the undamaged extents.
/// </summary>
internal sealed class BadCopies
{
    public SortedSet<ushort> Shards { get; } = [];

    public string Reason { get; set; } = "";

    /// <summary>Whether nothing of them is left to wait for: they were never written, or the disk has gone.</summary>
    public bool IsGone { get; set; }
}
