namespace Rum.Core.Council;

/// <summary>The last session that opened a segment for writing.</summary>
/// <param name="Token">Its write token. The tokens that recoveries issue do not count.</param>
/// <param name="MayHaveLostWrites">Whether the segment has since returned to a snapshot that may lack some.</param>
internal readonly record struct LastWriter(ulong Token, bool MayHaveLostWrites);

/// <summary>Answered by <see cref="LastWriterAnswer"/>.</summary>
internal sealed record GetLastWriter(SegmentId Segment) : CouncilRequest;

/// <summary>Answers <see cref="GetLastWriter"/>.</summary>
internal sealed record LastWriterAnswer(ulong Decree, ulong ViewDecree, LastWriter Writer)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
