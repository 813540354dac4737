using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Gives each database files of its own. Garnet 2.2 names the log of all databases alike, so that two of them would
/// write over each other; which one is meant is said here, by who creates it. Names begin below <see cref="Root"/>,
/// wherever that is on this machine.
/// </summary>
internal sealed class DatabaseDevices(INamedDeviceFactoryCreator devices, string root) : INamedDeviceFactoryCreator
{
    private const string Store = "Store",
        AppendLog = "AOF";

    private int _creating;

    /// <summary>What the engine believes to be the directory of its files.</summary>
    public string Root => root;

    /// <summary>
    /// Called when the engine looks for what an append-only log holds. As it starts, that is the only moment known here
    /// at which checkpoints are recovered and nothing is replayed yet.
    /// </summary>
    public Action? BeforeReplay { get; set; }

    /// <summary>The databases that have files, 0 always among them.</summary>
    public IReadOnlyList<int> Find() =>
        [
            .. (
                from folder in devices.Create("").ListContents("")
                let parts = folder.directoryName.Split('_')
                where parts.Length == 2 && parts[0] == AppendLog
                select int.Parse(parts[1])
            )
                .Append(0)
                .Distinct()
                .Order(),
        ];

    /// <summary>Says which database is created until the result is disposed. One at a time.</summary>
    public IDisposable Creating(int database)
    {
        _creating = database;
        return new Created(this);
    }

    /// <inheritdoc/>
    public INamedDeviceFactory Create(string baseName)
    {
        string below = Path.GetRelativePath(root, baseName) is var path and not "." ? path : "";
        return new Folder(this, devices.Create(below), below.StartsWith(AppendLog, StringComparison.Ordinal));
    }

    private FileDescriptor Place(FileDescriptor file)
    {
        if (file.directoryName != Store)
            return file;
        // Whoever creates a database by a way that isn't known here must not get another's log.
        if (_creating < 0)
            throw new InvalidOperationException("This database is not open; SELECT it first.");
        return _creating == 0 ? file : new FileDescriptor($"{Store}_{_creating}", file.fileName);
    }

    private sealed class Created(DatabaseDevices owner) : IDisposable
    {
        public void Dispose() => owner._creating = -1;
    }

    private sealed class Folder(DatabaseDevices owner, INamedDeviceFactory files, bool isAppendLog)
        : INamedDeviceFactory
    {
        public IDevice Get(FileDescriptor fileInfo) => files.Get(owner.Place(fileInfo));

        public Stream OpenRead(FileDescriptor fileInfo) => files.OpenRead(fileInfo);

        public void Delete(FileDescriptor fileInfo) => files.Delete(fileInfo);

        public IEnumerable<FileDescriptor> ListContents(string path)
        {
            if (isAppendLog)
                owner.BeforeReplay?.Invoke();
            return files.ListContents(path);
        }

        public uint GetSectorSize(FileDescriptor fileInfo) => files.GetSectorSize(fileInfo);
    }
}
