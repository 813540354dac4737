namespace Rum.Pager.Files;

/// <summary>Deliberate defects, which the simulator must catch before its verdict counts.</summary>
internal enum FileDefect
{
    /// <summary>None.</summary>
    None,

    /// <summary>Several writes of a page may be under way.</summary>
    WritesSideBySide,

    /// <summary>Pages are written before the entry that says whose they are.</summary>
    PagesBeforeEntry,

    /// <summary>What is deleted or cut off stays at the silos.</summary>
    DropsNothing,

    /// <summary>A rename takes the name from the file that it replaces before the other has it.</summary>
    UnlinksBeforeRename,
}
