namespace Rum.Sqlite.Files;

/// <summary>
/// Passes on the writes of one connection. SQLite relies on its writes outliving the process, in their order, whatever
/// PRAGMA synchronous is. Gathered writes do not, so they are synced wherever that matters
/// (sqlite.org/fileformat2.html).
/// </summary>
internal sealed class CommitWrites(SharedFile file)
{
    /// <summary>What SQLite appends to a database's name for its rollback journal.</summary>
    public const string JournalSuffix = "-journal";

    private const int LogHeaderBytes = 32,
        FrameHeaderBytes = 24,
        JournalHeaderBytes = 28,
        RecordCountEnd = 12;

    private readonly bool _isWal = file.Name.EndsWith("-wal", StringComparison.Ordinal),
        _isJournal = file.Name.EndsWith(JournalSuffix, StringComparison.Ordinal);
    private bool _afterCommitHeader;

    /// <summary>Where the connection read last.</summary>
    public long LastRead { get; set; }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        // A journal's checksums only sample a page. Its records must therefore precede their count, and arrive in
        // order if SQLite writes none.
        if (_isJournal && bytes.Length == RecordCountEnd)
            file.Sync();
        if (_isJournal && offset == 0 && bytes.Length >= JournalHeaderBytes)
            file.IsInOrder = !bytes[8..RecordCountEnd].ContainsAnyExcept(byte.MaxValue);
        // A journal that is kept commits with its zeroed header.
        bool syncs = _isWal
            ? MustSyncLog(offset, bytes)
            : _isJournal && (offset, bytes.Length) is (0, JournalHeaderBytes);
        file.Write(offset, bytes);
        if (syncs)
            file.Sync();
    }

    // A log's header must be stored before the old frames are overwritten. A transaction commits with the page of its
    // last frame, or with that frame's header when SQLite has read it to correct its checksum.
    private bool MustSyncLog(long offset, ReadOnlySpan<byte> bytes)
    {
        bool followsHeader = _afterCommitHeader,
            isHeader = bytes.Length == FrameHeaderBytes;
        _afterCommitHeader = isHeader && bytes[4..8].ContainsAnyExcept((byte)0);
        return isHeader
            ? _afterCommitHeader && offset == LastRead
            : followsHeader || (offset, bytes.Length) is (0, LogHeaderBytes);
    }
}
