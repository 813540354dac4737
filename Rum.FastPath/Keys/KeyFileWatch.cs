namespace Rum.FastPath.Keys;

/// <summary>Reloads a key file when it changes, so that keys can be rotated without a restart. Any thread.</summary>
internal sealed class KeyFileWatch
{
    private const long CheckEachMs = 1000;

    private readonly Lock _gate = new();
    private (DateTime, bool) _loaded;
    private long _checkedMs = Environment.TickCount64;
    private string _reported = "";

    /// <exception cref="KeyFileException">The file cannot be used.</exception>
    public KeyFileWatch(string path, SealRule rule)
    {
        // Programs change their working directory.
        File = Path.GetFullPath(path);
        try
        {
            _loaded = ClusterKeys.StateOf(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Reading it reports the cause.
        }
        Policy = new SealPolicy(ClusterKeys.Read(path), rule);
    }

    public string File { get; }

    public bool IsPresent => System.IO.File.Exists(File);

    /// <summary>Holds the keys that were loaded last.</summary>
    public SealPolicy Policy { get; }

    /// <summary>
    /// Loads the file if it has changed; checks at most once a second. True if new keys are in use. After a failure
    /// the previous keys stay and the file is tried again; <paramref name="error"/> reports each new cause once.
    /// </summary>
    public bool TryReload(out string? error)
    {
        error = null;
        lock (_gate)
        {
            if (Environment.TickCount64 - _checkedMs < CheckEachMs)
                return false;
            _checkedMs = Environment.TickCount64;
            try
            {
                (DateTime, bool) state = ClusterKeys.StateOf(File);
                if (state == _loaded)
                    return false;
                ClusterKeys keys = ClusterKeys.Read(File);
                // Sessions belong to the owner that opened them.
                if (keys.Owner != Policy.Keys.Owner)
                {
                    throw new KeyFileException(
                        $"{File} now holds a key of {keys.Owner}, but this process runs as {Policy.Keys.Owner}"
                    );
                }
                (_loaded, _reported) = (state, "");
                if (keys.IsSameAs(Policy.Keys))
                    return keys.IsRoot;
                Policy.Keys = keys;
                return true;
            }
            catch (Exception e) when (e is KeyFileException or IOException or UnauthorizedAccessException)
            {
                if (e.Message != _reported)
                    error = _reported = e.Message;
                return false;
            }
        }
    }
}
