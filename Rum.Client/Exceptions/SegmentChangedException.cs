using Rum.Core;

namespace Rum;

/// <summary>
/// A draft was not published, because its name was created, replaced, opened for writing or deleted after the draft was
/// begun. Begin a new draft.
/// </summary>
public sealed class SegmentChangedException : RumException
{
    internal SegmentChangedException(RumError error, string message)
        : base(error, message) { }
}
