namespace Rum.Sqlite.Files;

/// <summary>
/// An open file with what its connections share. Writes are gathered and go to the silos together when SQLite asks for
/// them to be safe, somebody reads there, or there are many: a transaction's part of the log is a single write, and the
/// pages of a checkpoint don't wait for each other.
/// </summary>
internal sealed class SharedFile(string name, IStoredFile stored) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly GatheredWrites _gathered = new();
    private long _flushed = stored.Length;

    /// <summary>Its name.</summary>
    public string Name => name;

    /// <summary>How many connections have it open; whoever has the table of files counts.</summary>
    public int Opens { get; set; }

    /// <summary>Its rollback journal while that is open. The journal is stored before this file changes.</summary>
    public SharedFile? Journal { get; set; }

    /// <summary>Whether a crash must leave a prefix of what was written.</summary>
    public bool IsInOrder
    {
        set => _gathered.IsInOrder = value;
    }

    /// <summary>Whether it is deleted. A reader may still look at a journal that a writer's rollback deletes.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>Locks of the whole file.</summary>
    public FileLocks Locks { get; } = new(stored);

    /// <summary>The index of its write-ahead log.</summary>
    public LogIndex Index { get; } = new();

    /// <summary>Bytes.</summary>
    public long Length
    {
        get
        {
            lock (_gate)
                return Math.Max(stored.Length, _gathered.End);
        }
    }

    /// <summary>Returns how many bytes, fewer only at the end.</summary>
    public int Read(long offset, Span<byte> to)
    {
        try
        {
            lock (_gate)
            {
                if (_gathered.Has(offset, to.Length))
                    _gathered.Send(stored);
            }
            return stored.Read(offset, to);
        }
        catch (SegmentNotFoundException) when (IsDeleted)
        {
            return 0;
        }
    }

    /// <summary>Writes; it is safe after <see cref="Sync"/>.</summary>
    public void Write(long offset, ReadOnlySpan<byte> from)
    {
        Journal?.Sync();
        lock (_gate)
        {
            if (_gathered.TryAdd(offset, from))
                return;
            _gathered.Send(stored);
            if (!_gathered.TryAdd(offset, from))
                stored.Write(offset, from);
        }
    }

    /// <summary>All that was written outlives a crash when it returns.</summary>
    public void Sync()
    {
        lock (_gate)
        {
            _gathered.Send(stored);
            long length = stored.Length;
            if (length == _flushed)
                return;
            stored.Flush();
            _flushed = length;
        }
    }

    /// <summary>Cuts it, or makes it longer.</summary>
    public void SetLength(long length)
    {
        Journal?.Sync();
        lock (_gate)
        {
            _gathered.Send(stored);
            stored.SetLength(length);
            _flushed = length;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            lock (_gate)
            {
                if (!IsDeleted)
                    _gathered.Send(stored);
            }
        }
        finally
        {
            stored.Dispose();
        }
    }
}
