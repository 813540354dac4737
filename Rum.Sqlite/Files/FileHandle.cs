namespace Rum.Sqlite.Files;

/// <summary>A file as one connection has it open.</summary>
internal sealed class FileHandle(OpenFiles files, SharedFile file, bool deleteOnClose)
{
    /// <summary>All files.</summary>
    public OpenFiles Files => files;

    /// <summary>What all connections share.</summary>
    public SharedFile File => file;

    /// <summary>Takes this connection's writes.</summary>
    public CommitWrites Commits { get; } = new(file);

    /// <summary>Whether it goes with its last connection.</summary>
    public bool DeleteOnClose => deleteOnClose;

    /// <summary>What this connection has locked.</summary>
    public LockLevel Level { get; set; }

    /// <summary>Locks of the log's index that this connection shares, a bit each.</summary>
    public int IndexShared { get; set; }

    /// <summary>Those that it has alone.</summary>
    public int IndexAlone { get; set; }

    /// <summary>Whether it uses the log's index.</summary>
    public bool HasIndex { get; set; }
}
