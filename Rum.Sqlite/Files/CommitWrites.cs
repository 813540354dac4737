namespace Rum.Sqlite.Files;

/// <summary>
/// Recognizes the write of one connection that commits a transaction (sqlite.org/fileformat2.html). SQLite relies on
/// every write outliving its process, whatever PRAGMA synchronous is. Gathered writes do not, so a commit is synced.
/// </summary>
internal sealed class CommitWrites(string name)
{
    /// <summary>What SQLite appends to a database's name for its rollback journal.</summary>
    public const string JournalSuffix = "-journal";

    private const int FrameHeaderBytes = 24,
        JournalHeaderBytes = 28;

    private readonly bool _isWal = name.EndsWith("-wal", StringComparison.Ordinal),
        _isJournal = name.EndsWith(JournalSuffix, StringComparison.Ordinal);
    private bool _afterCommitHeader;

    /// <summary>Where the connection read last.</summary>
    public long LastRead { get; set; }

    /// <summary>
    /// True for the page of a WAL commit frame, for that frame's header when SQLite has read it to correct its
    /// checksum, and for the zeroed header of a journal that is kept. Call it for every write.
    /// </summary>
    public bool IsCommit(long offset, ReadOnlySpan<byte> bytes)
    {
        if (!_isWal)
            return _isJournal && offset == 0 && bytes.Length == JournalHeaderBytes;
        bool followsHeader = _afterCommitHeader,
            isHeader = bytes.Length == FrameHeaderBytes;
        _afterCommitHeader = isHeader && bytes[4..8].ContainsAnyExcept((byte)0);
        return isHeader ? _afterCommitHeader && offset == LastRead : followsHeader;
    }
}
