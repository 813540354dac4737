using System.Net;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Keys;

namespace Rum.Silo.Storage;

/// <summary>
/// Writes a development silo's key file and the links to it again when a cleaner of /tmp removes them. Without them
/// no new program could use the silo. Any thread.
/// </summary>
internal sealed class DevelopmentKeyKeeper : IDisposable
{
    // A cleaner may be about to remove the directory, too.
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(200);

    private readonly string _file;
    private readonly IPEndPoint[] _addresses;
    private readonly Timer _timer;
    private readonly Lock _gate = new();
    private FileSystemWatcher? _watcher;
    private byte[]? _key;
    private bool _isDisposed;

    /// <summary>Keeps a key file that exists now, and its links for a silo at these addresses.</summary>
    public DevelopmentKeyKeeper(string file, IEnumerable<IPEndPoint> addresses)
    {
        (_file, _addresses) = (file, [.. addresses]);
        _timer = new Timer(_ => Check(rewatch: true));
        Check(rewatch: true);
    }

    /// <summary>Restores what is missing. Call it now and then, for systems that refuse the watch.</summary>
    public void Check(bool rewatch = false)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            try
            {
                // Another user may have made the directory after it was removed.
                SharedMemoryListener.ClaimDirectory(Path.GetDirectoryName(_file)!);
                if (File.Exists(_file))
                    _key = File.ReadAllBytes(_file);
                else if (_key is not null)
                    Write(_key);
                foreach (IPEndPoint address in _addresses.Where(static one => !File.Exists(NearbyKeys.PathOf(one))))
                    NearbyKeys.TryOffer(address, _file);
                if (rewatch)
                    Watch();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or OutOfMemoryException)
            {
                // The next call tries again, and the silo logs that its key file cannot be read.
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _watcher?.Dispose();
            _timer.Dispose();
        }
    }

    // Whole or not at all, and never over a file that another silo has just written.
    private void Write(byte[] key)
    {
        string draft = $"{_file}.{Environment.ProcessId}";
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        try
        {
            using (var stream = new FileStream(draft, options))
                stream.Write(key);
            File.Move(draft, _file);
        }
        finally
        {
            File.Delete(draft);
        }
    }

    private void Watch()
    {
        _watcher?.Dispose();
        _watcher = new FileSystemWatcher(Path.GetDirectoryName(_file)!, "*.key")
        {
            NotifyFilter = NotifyFilters.FileName,
        };
        _watcher.Deleted += (_, _) => _timer.Change(Settle, Timeout.InfiniteTimeSpan);
        _watcher.EnableRaisingEvents = true;
    }
}
