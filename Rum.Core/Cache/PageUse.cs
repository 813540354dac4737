namespace Rum.Core.Cache;

/// <summary>A touch of a page, and the pages that share with it a block of the heap which is used as one.</summary>
/// <param name="Page">Numbered by address.</param>
/// <param name="Before">Pages of the block before it, 2 at most.</param>
/// <param name="After">And behind it.</param>
internal readonly record struct PageUse(long Page, int Before = 0, int After = 0);
