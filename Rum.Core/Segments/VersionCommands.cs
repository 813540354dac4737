namespace Rum.Core.Council;

/// <summary>
/// A step of publishing. To the council a draft is anonymous memory, so no other session can open it and it is freed
/// with its session.
/// </summary>
internal closed record VersionCommand(SessionId Session) : SessionCommand(Session)
{
    internal override int RequiredLevel => FeatureLevel.V04;
}

/// <summary>What a name referred to when a draft was begun. The default is a name without a segment.</summary>
/// <param name="Token">The last write token of an ordinary segment; 0 for a published one.</param>
internal readonly record struct DraftBase(SegmentId Segment, ulong Token);

/// <summary>
/// Changes nothing. It fails if a publication would fail now, before any work is done. Otherwise its result has the
/// <see cref="DraftBase"/>, if the name has a segment.
/// </summary>
internal sealed record BeginDraft(SessionId Session, UInt128 Key) : VersionCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}

/// <summary>
/// As <see cref="Open"/> with <see cref="OpenMode.WriteElseRead"/>, for a session that only clones the segment and then
/// closes it. The write token that it gets does not count as a change for other drafts.
/// </summary>
internal sealed record OpenToClone(SessionId Session, UInt128 Key) : VersionCommand(Session)
{
    internal override UInt128 TaggedKey => Key;

    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>
/// Makes a flushed draft the name's segment, if the name is still at <paramref name="Base"/>. It may be repeated under
/// another request id, which succeeds, or fails with NotFound once the version has been freed.
/// </summary>
internal sealed record PublishDraft(SessionId Session, SegmentId Draft, UInt128 Key, DraftBase Base)
    : VersionCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}

/// <summary>Frees a draft unless it has been published, which a client that got no answer cannot know.</summary>
internal sealed record DiscardDraft(SessionId Session, SegmentId Draft) : VersionCommand(Session);
