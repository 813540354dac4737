namespace Rum.Pager.Paging;

/// <summary>Tells whether the kernel may be writing to this process's pages unseen by eviction.</summary>
internal interface IProgramIo
{
    /// <summary>False while a thread of the program drives the engine, because it is in a signal handler.</summary>
    bool CanExamine { get; }

    /// <summary>Before each batch: whether <see cref="MayWrite"/> must be asked even before moves.</summary>
    bool ConcernsMoves(long nowNs);

    /// <summary>For pages that are write-protected, and only if <see cref="CanExamine"/>.</summary>
    bool MayWrite(bool moves, long nowNs);
}
