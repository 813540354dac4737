namespace Rum.Sqlite.Files;

/// <summary>Who of this process has a database file locked, and how. The directory keeps other processes out.</summary>
internal sealed class FileLocks(IStoredFile stored)
{
    private readonly Lock _gate = new();
    private int _readers;

    // Who has more than Shared: one at a time.
    private FileHandle? _writer;

    /// <summary>Whether somebody will write.</summary>
    public bool IsReserved
    {
        get
        {
            lock (_gate)
                return _writer is not null;
        }
    }

    /// <summary>Raises what a connection has; false: another is in the way.</summary>
    public bool TryLock(FileHandle handle, LockLevel level)
    {
        lock (_gate)
        {
            if (handle.Level >= level)
                return true;
            if (level == LockLevel.Shared)
            {
                if (_writer is { Level: >= LockLevel.Pending })
                    return false;
                if (_readers == 0)
                    stored.BeginReading();
                _readers++;
                handle.Level = LockLevel.Shared;
                return true;
            }
            if (_writer is not null && _writer != handle)
                return false;
            _writer = handle;
            // The writer is a reader, too.
            bool alone = _readers == 1;
            handle.Level = level == LockLevel.Exclusive && !alone ? LockLevel.Pending : level;
            return handle.Level == level;
        }
    }

    /// <summary>Lowers it to Shared or None.</summary>
    public void Unlock(FileHandle handle, LockLevel level)
    {
        lock (_gate)
        {
            if (handle.Level <= level)
                return;
            if (_writer == handle)
                _writer = null;
            if (level == LockLevel.None)
                _readers--;
            handle.Level = level;
        }
    }
}
