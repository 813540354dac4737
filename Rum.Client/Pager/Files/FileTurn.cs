namespace Rum.Pager.Files;

/// <summary>How far an operation came in its turn.</summary>
internal enum FileTurn : byte
{
    /// <summary>All of it is begun, or it failed.</summary>
    Begun,

    /// <summary>It goes on after the others.</summary>
    More,

    /// <summary>No request is free: all wait.</summary>
    NoRoom,

    /// <summary>It waits for a page that another writes.</summary>
    PageLater,

    /// <summary>It waits for something else.</summary>
    Later,
}
