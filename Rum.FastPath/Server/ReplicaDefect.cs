namespace Rum.FastPath.Server;

/// <summary>Rules of a replica that a test may switch off.</summary>
internal enum ReplicaDefect : byte
{
    /// <summary>All rules hold.</summary>
    None,

    /// <summary>A trimmed page is as if it had never been written.</summary>
    TrimForgetsItsVersion,

    /// <summary>What was marked for a snapshot is overwritten like everything else.</summary>
    CutKeepsNothing,

    /// <summary>Silos mark their tables for a snapshot without holding acknowledgements.</summary>
    CutWithoutHold,

    /// <summary>A learner takes writes before it knows the segments' tokens, and doesn't take those over.</summary>
    LearnerTakesNoToken,

    /// <summary>Reads for copies are answered in one go, like those of clients.</summary>
    CopiesTakeNoTurns,

    /// <summary>
    /// A write of many pages is acknowledged when the page that asks is there, whether the others are or not.
    /// </summary>
    TrustsTheLastPage,

    /// <summary>A silo that returns after a pause uses the pages that it kept, whatever their versions.</summary>
    TrustsKeptPages,
}
