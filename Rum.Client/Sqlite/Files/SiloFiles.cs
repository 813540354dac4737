namespace Rum.Sqlite.Files;

/// <summary>The files of a directory on remote memory. SQLite's calls have to be waited for.</summary>
internal sealed class SiloFiles(RumDirectory directory) : IStoredFiles
{
    /// <inheritdoc/>
    public bool Exists(string name) => directory.ListFiles(name).Any(file => file.Name == name);

    /// <inheritdoc/>
    public IStoredFile? Open(string name, bool create)
    {
        try
        {
            long token = directory.LastToken();
            var file = new SiloFile(directory.OpenFileAsync(name, create).AsTask().GetAwaiter().GetResult());
            return directory.Access == RumAccess.Write ? file : new ReadOnlyFile(file, directory, token);
        }
        catch (SegmentNotFoundException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public bool Delete(string name) => directory.DeleteFileAsync(name).AsTask().GetAwaiter().GetResult();
}
