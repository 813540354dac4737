namespace Rum.Core.Council;

/// <summary>
/// Lists the named segments of a session's tenant, as a <see cref="SegmentsAnswer"/>. They are ordered by key, because
/// a publication changes a name's segment number, and the name must still be listed exactly once.
/// </summary>
internal sealed record ListNames(SessionId Session, UInt128 After) : CouncilRequest;
