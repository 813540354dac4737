namespace Rum.Silo.Storage;

/// <content>An open file can still be written after it was deleted or moved, but no restart would find it.</content>
internal sealed partial class CouncilStore
{
    private const string DeletedSuffix = " (deleted)";

    private string? _openedAt;
    private bool _isDisplaced;

    internal string DirectoryPath => _directory;

    /// <summary>
    /// Whether its files were deleted. The directory is then ready for <see cref="Replace"/>. Throws
    /// <see cref="CouncilStoreException"/> if they were moved or replaced, which only an operator can undo.
    /// </summary>
    internal bool WasDeleted()
    {
        string? now = LocateLog();
        if (now == _openedAt && File.Exists(CheckpointPath))
            return false;
        if (now != _openedAt && (now != _openedAt + DeletedSuffix || File.Exists(LogPath)))
            RequireInPlace();
        try
        {
            MakeDirectory(_directory);
            _lock.Dispose();
            _lock = TakeLock(_directory);
            return true;
        }
        catch (CouncilStoreException e)
        {
            _failed = true;
            throw new CouncilStoreException($"the council's log was deleted: {e.Message}", e) { DiskFailed = true };
        }
    }

    private void RequireInPlace()
    {
        _isDisplaced = LocateLog() != _openedAt;
        if (_isDisplaced)
            throw Displaced();
    }

    private CouncilStoreException Displaced() =>
        new(
            $"the council's log is no longer at {LogPath}: the directory was deleted, moved, unmounted or replaced. "
                + "Put it back, or drain this silo and restart it"
        )
        {
            DiskFailed = true,
        };

    private string? LocateLog() => new FileInfo($"/proc/self/fd/{_log.DangerousGetHandle()}").LinkTarget;
}
