namespace Rum.Core.Council;

/// <summary>
/// Frees a named segment that the session's restore replaces, and closes the sessions that have it open.
/// </summary>
internal sealed record FreeForRestore(SessionId Session, SegmentId Segment) : SessionCommand(Session)
{
    internal override int RequiredLevel => FeatureLevel.V03;
}
