using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Rum.Core;
using Rum.Native;
using Rum.Session;

namespace Rum;

/// <summary>
/// Files on remote memory, for programs that do their own caching: their pages go straight between the silos and the
/// program's buffers, without page faults and without the local cache. One session at a time may write a directory. All
/// members may be called from any thread. Thousands of files cost the cluster no more than one segment.
/// </summary>
public sealed class RumDirectory : IAsyncDisposable, ISessionHandle
{
    private const int ListBytes = 64 << 10;

    private readonly ClientSession _session;
    private readonly nint _handle;
    private readonly Disposal _disposal = new();

    private RumDirectory(ClientSession session, nint handle, string name, RumAccess access) =>
        (_session, _handle, Name, Access) = (session, handle, name, access);

    /// <summary>Its name.</summary>
    public string Name { get; }

    /// <summary>What it was opened for.</summary>
    public RumAccess Access { get; }

    /// <summary>Opens a file.</summary>
    /// <param name="name">1 to 255 bytes of UTF-8; any characters but U+0000.</param>
    /// <param name="create">Whether it is created where there is none.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <exception cref="SegmentNotFoundException">There is no such file, and it was not to be created.</exception>
    public async ValueTask<RumFile> OpenFileAsync(
        string name,
        bool create = true,
        CancellationToken cancellationToken = default
    )
    {
        CheckName(name);
        Check();
        nint file = 0;
        await _session
            .ControlAsync(
                "open file",
                () => Calls.Handle(file = LibRum.rum_file_open(_handle, name, create ? 1 : 0)),
                () => _ = LibRum.rum_file_close(file),
                cancellationToken
            )
            .ConfigureAwait(false);
        return new RumFile(_session, file, name);
    }

    /// <summary>Deletes a file, also while it is open: what is asked of it then fails. False: there was none.</summary>
    public async ValueTask<bool> DeleteFileAsync(string name, CancellationToken cancellationToken = default)
    {
        CheckName(name);
        Check();
        try
        {
            await _session
                .ControlAsync("delete file", () => LibRum.rum_file_delete(_handle, name), null, cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (SegmentNotFoundException)
        {
            return false;
        }
    }

    /// <summary>The files whose names begin with <paramref name="prefix"/>, in ordinal order. Asks no silo.</summary>
    public IReadOnlyList<RumFileInfo> ListFiles(string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(prefix);
        Check();
        byte[] list = new byte[ListBytes];
        long bytes;
        while ((bytes = Calls.ListFiles(_handle, prefix, list)) > list.Length)
            list = new byte[bytes + ListBytes];
        if (bytes < 0)
            RumErrors.Throw((RumError)(-bytes));
        var files = new List<RumFileInfo>();
        for (ReadOnlySpan<byte> left = list.AsSpan(0, (int)bytes); left.Length > 0; )
        {
            int name = BinaryPrimitives.ReadUInt16LittleEndian(left[16..]);
            files.Add(
                new RumFileInfo(
                    Encoding.UTF8.GetString(left.Slice(18, name)),
                    BinaryPrimitives.ReadInt64LittleEndian(left),
                    DateTimeOffset.FromUnixTimeMilliseconds(BinaryPrimitives.ReadInt64LittleEndian(left[8..]))
                )
            );
            left = left[(18 + name)..];
        }
        return files;
    }

    /// <summary>Stores the lengths of its files and lets others write it. Dispose its files first.</summary>
    public ValueTask DisposeAsync() => _session.AwaitAsync(_disposal.RunAsync(CloseAsync));

    ValueTask ISessionHandle.EndAsync() => _disposal.RunAsync(CloseAsync);

    ValueTask ISessionHandle.ExpireAsync() => _disposal.RunAsync(CloseAsync);

    internal static ValueTask<RumDirectory> OpenAsync(
        ClientSession session,
        string name,
        RumAccess access,
        RumDirectoryOptions options,
        CancellationToken cancellationToken
    )
    {
        const double SliceSeconds = 0.5;
        nint handle = 0;
        return session.AddAsync(async () =>
        {
            await session
                .ControlAsync("open directory", Open, () => _ = LibRum.rum_dir_close(handle), cancellationToken)
                .ConfigureAwait(false);
            return new RumDirectory(session, handle, name, access);
        });

        // Another writer is waited for in slices: a call that nobody wants any more must not keep the client from
        // ending.
        int Open()
        {
            double left = options.Wait == Timeout.InfiniteTimeSpan ? double.MaxValue : options.Wait.TotalSeconds;
            long begun = Stopwatch.GetTimestamp();
            while (true)
            {
                double wait = Math.Clamp(left - Stopwatch.GetElapsedTime(begun).TotalSeconds, 0, SliceSeconds);
                handle = LibRum.rum_dir_open(name, access == RumAccess.Write ? 1 : 0, (uint)options.Copies << 8, wait);
                int code = Calls.Handle(handle);
                if (
                    code != (int)RumError.SegmentBusy
                    || wait < SliceSeconds
                    || session.IsEnding
                    || cancellationToken.IsCancellationRequested
                )
                    return code;
            }
        }
    }

    /// <summary>The token of its last writer. What is read between two equal results is consistent. Blocks.</summary>
    /// <exception cref="SegmentBusyException">Another session has it open for writing.</exception>
    internal long LastToken()
    {
        Check();
        return LastToken(_handle);
    }

    internal static long LastToken(nint directory)
    {
        long token = LibRum.rum_client_dir_last_token(directory);
        if (token < 0)
            RumErrors.Throw((RumError)(-token));
        return token;
    }

    internal static void CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Contains('\0'))
            throw new ArgumentException("A name must not contain U+0000.", nameof(name));
    }

    private async Task CloseAsync()
    {
        try
        {
            await _session
                .Waiters.RunAsync(new ControlCall(() => LibRum.rum_dir_close(_handle)), CancellationToken.None)
                .ConfigureAwait(false);
        }
        finally
        {
            _session.Remove(this);
        }
    }

    private void Check()
    {
        if (_session.IsExpired)
            throw ClientSession.Expired($"The directory '{Name}'");
        ObjectDisposedException.ThrowIf(_disposal.HasBegun, this);
    }
}
