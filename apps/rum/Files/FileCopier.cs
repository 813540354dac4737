using Microsoft.Win32.SafeHandles;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Files;

/// <summary>
/// Copies a file to or from the silos. The journal or write-ahead log of an SQLite database goes with it, because it
/// holds committed data, and one that the destination had would damage the copy.
/// </summary>
internal sealed class FileCopier(RumClient client, ByteProgress progress, bool replaces, CancellationToken stop)
{
    private const int ChunkBytes = 1 << 20,
        BrokenPipe = 32;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(ChunkBytes, pinned: true);

    /// <summary>A copy that fails leaves no file under the name.</summary>
    public async Task CopyInAsync(string from, RemotePath to)
    {
        await using FileStream main = OpenLocal(from);
        await using RumDirectory directory = await client.OpenDirectoryAsync(to.Directory, cancellationToken: stop);
        if (!to.IsLiteral && to.File.Contains('/') && !Has(directory, to.File))
        {
            using FileTree tree = FileTree.Open(to.Directory, RumAccess.Write);
            to.Enter(tree, ..^1, creates: true).Dispose();
        }
        if (!replaces && Has(directory, to.File))
            throw Exists(to.ToString());
        int read = await main.ReadAtLeastAsync(_buffer.AsMemory(0, Layout.PageSize), Layout.PageSize, false, stop);
        byte[] head = _buffer[..read];
        string[] logs = LogsOf(head);
        progress.Begin("copied", main.CanSeek ? main.Length : 0);
        await DeleteAsync();
        try
        {
            await using RumFile file = await directory.OpenFileAsync(to.File, cancellationToken: stop);
            await SendAsync(main, file, head.Length);
            foreach (string log in logs.Where(log => File.Exists(from + log)))
            {
                await using FileStream source = OpenLocal(from + log);
                await using RumFile target = await directory.OpenFileAsync(to.File + log, cancellationToken: stop);
                await SendAsync(source, target, 0);
            }
            // Last, so that a copy that is killed does not pass for a database.
            await file.WriteAsync(0, head, stop);
            await file.FlushAsync(stop);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            await DeleteAsync();
            throw;
        }

        async Task DeleteAsync()
        {
            foreach (string suffix in logs.Prepend(""))
                await directory.DeleteFileAsync(to.File + suffix, CancellationToken.None);
        }
    }

    /// <summary>A copy that fails changes nothing.</summary>
    public async Task CopyOutAsync(RemotePath from, string to)
    {
        if (!replaces && Path.Exists(to))
            throw Exists(to);
        if (Path.GetDirectoryName(Path.GetFullPath(to)) is var place && !Directory.Exists(place))
            throw new IOException($"the local directory {place} does not exist");
        await using RumDirectory directory = await client.OpenDirectoryAsync(
            from.Directory,
            RumAccess.Read,
            null,
            stop
        );
        long token = directory.LastToken();
        await using RumFile main = await directory.OpenFileAsync(from.File, create: false, stop);
        string[] logs = await LogsOfAsync(main),
            suffixes = [.. logs.Where(log => Has(directory, from.File + log)), ""];
        var targets = new List<DurableFile>();
        progress.Begin("copied", main.Length);
        try
        {
            foreach (string suffix in suffixes)
            {
                await using RumFile source = await directory.OpenFileAsync(from.File + suffix, create: false, stop);
                targets.Add(DurableFile.Begin(to + suffix));
                await ReceiveAsync(source, targets[^1].Stream);
                targets[^1].Sync();
            }
            if (directory.LastToken() != token)
                throw WrittenMeanwhile(from);
            foreach (string log in logs)
                File.Delete(to + log);
            targets.ForEach(static it => it.Commit());
        }
        finally
        {
            targets.ForEach(static it => it.Dispose());
        }
    }

    /// <summary>Copies a local directory's contents into a folder.</summary>
    public void CopyTreeIn(string from, RemotePath to)
    {
        LocalEntry source = LocalEntry.Scan(from);
        if (!source.IsFolder)
            throw new IOException($"{from} is not a directory; copy it without -r");
        using FileTree tree = FileTree.Open(to.Directory, RumAccess.Write);
        using FileNode folder = to.Enter(tree, .., creates: true);
        new TreeUpload(replaces ? UploadMode.Replace : UploadMode.Add, progress, stop).Run(source, folder);
    }

    /// <summary>Copies a folder's contents into a local directory.</summary>
    public void CopyTreeOut(RemotePath from, string to)
    {
        using FileTree tree = FileTree.Open(from.Directory, RumAccess.Read);
        long token = tree.LastToken();
        using FileNode folder = from.Enter(tree, .., creates: false);
        new TreeDownload(replaces, progress, stop).Run(folder, to);
        if (tree.LastToken() != token)
            throw WrittenMeanwhile(from);
    }

    /// <summary>Writes a file to standard output, also while it is being written.</summary>
    public async Task PrintAsync(RemotePath from)
    {
        await using RumDirectory directory = await client.OpenDirectoryAsync(
            from.Directory,
            RumAccess.Read,
            null,
            stop
        );
        await using RumFile file = await directory.OpenFileAsync(from.File, create: false, stop);
        progress.Begin("read", file.Length);
        await using FileStream output = PrivateFile.OpenOutput("-");
        try
        {
            await ReceiveAsync(file, output);
            // The stream keeps its own offset. Asking for the handle stores that, for the next writer of the file.
            _ = output.SafeFileHandle;
        }
        catch (IOException e) when (e.HResult == BrokenPipe)
        {
            // The reader, such as head, has all that it wants.
        }
    }

    /// <summary>The suffixes of a file's journal and log; none unless it is a database.</summary>
    public static async Task<string[]> LogsOfAsync(RumFile file)
    {
        byte[] head = new byte[Layout.PageSize];
        await file.ReadAsync(0, head);
        return LogsOf(head);
    }

    private static string[] LogsOf(byte[] head) =>
        head.AsSpan().StartsWith("SQLite format 3\0"u8) ? ["-wal", "-journal"] : [];

    private static bool Has(RumDirectory directory, string name) =>
        directory.ListFiles(name).Any(file => file.Name == name);

    private static IOException Exists(string name) => new($"{name} exists; add --force to replace it");

    private static IOException WrittenMeanwhile(RemotePath path) =>
        new($"the directory '{path.Directory}' was written during the copy; copy it again");

    private static FileStream OpenLocal(string path) =>
        Directory.Exists(path) ? throw new IOException($"{path} is a directory; add -r to copy it")
        : path == "-" ? new(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, 0)
        : new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 0);

    private async Task SendAsync(FileStream from, RumFile to, long offset)
    {
        progress.Add(offset);
        for (int read; (read = await from.ReadAtLeastAsync(_buffer, ChunkBytes, false, stop)) > 0; offset += read)
        {
            await to.WriteAsync(offset, _buffer.AsMemory(0, read), stop);
            progress.Add(read);
        }
        await to.FlushAsync(stop);
    }

    private async Task ReceiveAsync(RumFile from, FileStream to)
    {
        long offset = 0;
        for (int read; (read = await from.ReadAsync(offset, _buffer, stop)) > 0; offset += read)
        {
            await to.WriteAsync(_buffer.AsMemory(0, read), stop);
            progress.Add(read);
        }
    }
}
