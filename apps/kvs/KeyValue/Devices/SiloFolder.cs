using Tsavorite.core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// Files whose names begin with a path. There are no folders: a file's name has its whole path in it, and ends in ".0",
/// where the engine looks for the number of a segment.
/// </summary>
internal sealed class SiloFolder(SiloStore store, RumDirectory directory, string path) : INamedDeviceFactory
{
    private const string Segment = ".0";

    /// <inheritdoc/>
    public IDevice Get(FileDescriptor fileInfo) => SiloDevice.Of(store, Open(fileInfo, create: true));

    /// <inheritdoc/>
    public Stream OpenRead(FileDescriptor fileInfo)
    {
        try
        {
            return new MemoryStream(
                ReadAllAsync(Open(fileInfo, create: false)).GetAwaiter().GetResult(),
                writable: false
            );
        }
        catch (SegmentNotFoundException e)
        {
            throw new FileNotFoundException(e.Message, Name(fileInfo), e);
        }
    }

    /// <inheritdoc/>
    public void Delete(FileDescriptor fileInfo)
    {
        if (fileInfo.fileName is not null)
        {
            Delete(Name(fileInfo));
            return;
        }
        foreach (RumFileInfo file in directory.ListFiles(Below(fileInfo.directoryName)))
            Delete(file.Name);
    }

    /// <summary>What is directly below a path, the newest first: folders by their names, files by theirs.</summary>
    public IEnumerable<FileDescriptor> ListContents(string folder)
    {
        string below = Below(folder);
        return from file in directory.ListFiles(below)
            let rest = file.Name[below.Length..]
            let slash = rest.IndexOf('/')
            group file.Created by slash < 0
                ? new FileDescriptor("", rest)
                : new FileDescriptor(rest[..slash], "") into one
            orderby one.Max() descending
            select one.Key;
    }

    /// <inheritdoc/>
    public uint GetSectorSize(FileDescriptor fileInfo) => SiloDevice.SectorOf(Name(fileInfo));

    private static string Join(params ReadOnlySpan<string?> parts)
    {
        string all = "";
        foreach (string? part in parts)
        {
            if (!string.IsNullOrEmpty(part))
                all += (all.Length > 0 ? "/" : "") + part.Trim('/');
        }
        return all;
    }

    private string Below(string folder) => Join(path, folder) is { Length: > 0 } all ? all + "/" : "";

    private string Name(FileDescriptor file) => Join(path, file.directoryName, file.fileName) + Segment;

    private RumFile Open(FileDescriptor file, bool create) =>
        directory.OpenFileAsync(Name(file), create).AsTask().GetAwaiter().GetResult();

    private void Delete(string name) => directory.DeleteFileAsync(name).AsTask().GetAwaiter().GetResult();

    private static async Task<byte[]> ReadAllAsync(RumFile file)
    {
        await using (file.ConfigureAwait(false))
        {
            var all = new byte[file.Length];
            int read = await file.ReadAsync(0, all).ConfigureAwait(false);
            return read == all.Length ? all : all[..read];
        }
    }
}
