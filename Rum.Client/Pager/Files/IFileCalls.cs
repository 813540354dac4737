namespace Rum.Pager.Files;

/// <summary>Has operations done for who waits for them: the driver, or a simulator.</summary>
internal unsafe interface IFileCalls
{
    /// <summary>Guards what belongs to the engine: directories, tables, files.</summary>
    Lock Gate { get; }

    /// <summary>Has an operation done and waits for it.</summary>
    /// <param name="action">What is to be done.</param>
    /// <param name="file">The file; of a directory itself its <see cref="RemoteDirectory.Pages"/>.</param>
    /// <param name="offset">Where it begins.</param>
    /// <param name="length">How much it is.</param>
    /// <param name="buffer">Of a read or write; local memory.</param>
    /// <param name="own">The caller has the file for itself.</param>
    /// <param name="page">Of a commit: the page of the table.</param>
    /// <param name="version">Of a commit: the change that is to be on the silos.</param>
    FileEnd Do(
        FileAction action,
        FileRecord file,
        long offset = 0,
        long length = 0,
        byte* buffer = null,
        bool own = false,
        TablePage? page = null,
        long version = 0
    );

    /// <summary>Something changed that operations may wait for.</summary>
    void LookAgain();
}
