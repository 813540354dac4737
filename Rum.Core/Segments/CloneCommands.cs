namespace Rum.Core.Council;

/// <summary>A step of cloning a segment. The silos share its pages between the two steps.</summary>
internal closed record CloneCommand(SessionId Session) : SessionCommand(Session)
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>
/// Creates an empty anonymous segment with the size and shards of <paramref name="Source"/>. The session must be its
/// writer, or a reader if it is published. <paramref name="Key"/> is only checked, so that a name in use fails before
/// any work is done.
/// </summary>
internal sealed record BeginClone(SessionId Session, SegmentId Source, UInt128 Key) : CloneCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}

/// <summary>Confirms that a clone has lost no pages, and names it unless <paramref name="Key"/> is zero.</summary>
internal sealed record CommitClone(SessionId Session, SegmentId Segment, UInt128 Key) : CloneCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}
