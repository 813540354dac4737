using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Empty folders, while a server starts. Garnet asks its devices for the files of a database, but looks into a
/// directory of this machine for which databases there are.
/// </summary>
internal sealed class DatabaseFolders : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("rum-kvs-");

    /// <summary>The directory that they are in.</summary>
    public string Root => _root.FullName;

    /// <summary>Makes them for these databases.</summary>
    public void Add(IEnumerable<int> databases, GarnetServerOptions options)
    {
        foreach (int database in databases)
        {
            Directory.CreateDirectory(options.GetStoreCheckpointDirectory(database));
            Directory.CreateDirectory(options.GetAppendOnlyFileDirectory(database));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _root.Delete(recursive: true);
}
