namespace Rum.Sqlite.Files;

/// <summary>A file on remote memory for who has to wait.</summary>
internal sealed unsafe class SiloFile(RumFile file) : IStoredFile
{
    /// <inheritdoc/>
    public long Length => file.Length;

    /// <inheritdoc/>
    public int Read(long offset, Span<byte> to)
    {
        if (to.IsEmpty)
            return 0;
        FileWait wait = FileWait.Begin();
        fixed (byte* buffer = to)
        {
            file.Read(offset, (nint)buffer, to.Length, FileWait.Done, wait);
            return wait.End();
        }
    }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<WrittenPiece> pieces, ReadOnlySpan<byte> buffer)
    {
        FileWait wait = FileWait.Begin();
        int begun = 0;
        fixed (byte* from = buffer)
        {
            try
            {
                for (; begun < pieces.Length; begun++)
                    file.Write(
                        pieces[begun].Offset,
                        (nint)from + pieces[begun].Start,
                        pieces[begun].Bytes,
                        FileWait.Done,
                        wait
                    );
            }
            finally
            {
                // The buffer is theirs until they end, also where a later one couldn't begin.
                wait.End(begun);
            }
        }
    }

    /// <inheritdoc/>
    public void Flush() => file.Flush();

    /// <inheritdoc/>
    public void SetLength(long length) => file.SetLength(length);

    /// <inheritdoc/>
    public void Dispose() => file.DisposeAsync().AsTask().GetAwaiter().GetResult();
}
