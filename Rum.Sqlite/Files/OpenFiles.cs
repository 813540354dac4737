namespace Rum.Sqlite.Files;

/// <summary>The files that connections have open, each once.</summary>
internal sealed class OpenFiles(IStoredFiles stored)
{
    private readonly Dictionary<string, SharedFile> _open = [];

    /// <summary>Why an operation failed last.</summary>
    public Exception? LastFailure { get; set; }

    /// <summary>Whether connections have any open.</summary>
    public bool Any
    {
        get
        {
            lock (_open)
                return _open.Count > 0;
        }
    }

    /// <summary>Whether there is a file of that name.</summary>
    public bool Exists(string name) => stored.Exists(name);

    /// <summary>Opens a file for one connection; null: there is none, and it was not to be created.</summary>
    public FileHandle? Open(string name, bool create, bool exclusively, bool deleteOnClose)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(name, out SharedFile? file))
            {
                if (create && exclusively && stored.Exists(name))
                    return null;
                IStoredFile? found = stored.Open(name, create);
                if (found is null)
                    return null;
                _open[name] = file = new SharedFile(name, found);
                DatabaseOf(name)?.Journal = file;
            }
            else if (exclusively)
            {
                return null;
            }
            file.Opens++;
            return new FileHandle(this, file, deleteOnClose);
        }
    }

    /// <summary>Closes it for one connection.</summary>
    public void Close(FileHandle handle)
    {
        lock (_open)
        {
            SharedFile file = handle.File;
            if (--file.Opens > 0)
                return;
            if (!file.IsDeleted)
                Forget(file.Name);
            try
            {
                file.Dispose();
            }
            finally
            {
                if (handle.DeleteOnClose)
                    stored.Delete(file.Name);
            }
        }
    }

    /// <summary>False: there was none.</summary>
    public bool Delete(string name)
    {
        lock (_open)
        {
            Forget(name)?.IsDeleted = true;
            return stored.Delete(name);
        }
    }

    private SharedFile? Forget(string name)
    {
        DatabaseOf(name)?.Journal = null;
        _open.Remove(name, out SharedFile? file);
        return file;
    }

    private SharedFile? DatabaseOf(string journal) =>
        journal.EndsWith(CommitWrites.JournalSuffix, StringComparison.Ordinal)
            ? _open.GetValueOrDefault(journal[..^CommitWrites.JournalSuffix.Length])
            : null;
}
