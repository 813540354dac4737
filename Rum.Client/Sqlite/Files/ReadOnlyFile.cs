using Rum.Core;

namespace Rum.Sqlite.Files;

/// <summary>
/// A file of a directory that is open read-only. No lock keeps a writer in another process out, so each read asks the
/// council whether there has been one, and throws <see cref="SegmentBusyException"/> if so.
/// </summary>
internal sealed class ReadOnlyFile(IStoredFile file, RumDirectory directory, long token) : IStoredFile
{
    private long _token = token;

    public long Length => file.Length;

    public void BeginReading()
    {
        long token = directory.LastToken();
        if (token == _token)
            return;
        // A listing reloads the lengths and places of all files.
        _ = directory.ListFiles();
        _token = token;
    }

    public int Read(long offset, Span<byte> to)
    {
        try
        {
            return file.Read(offset, to);
        }
        finally
        {
            RequireUnchanged();
        }
    }

    public void Write(ReadOnlySpan<WrittenPiece> pieces, ReadOnlySpan<byte> buffer) => file.Write(pieces, buffer);

    public void Flush() => file.Flush();

    public void SetLength(long length) => file.SetLength(length);

    public void Dispose() => file.Dispose();

    private void RequireUnchanged()
    {
        if (directory.LastToken() != _token)
            throw new SegmentBusyException(
                RumError.SegmentBusy,
                $"The directory '{directory.Name}' was written by another process. Repeat the transaction; with a "
                    + "write-ahead log, close all connections first."
            );
    }
}
