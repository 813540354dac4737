namespace Rum.Sqlite.Files;

/// <summary>Where files are stored. A change that has returned outlives any crash.</summary>
internal interface IStoredFiles
{
    /// <summary>Whether there is a file of that name.</summary>
    bool Exists(string name);

    /// <summary>Opens a file; null: there is none, and it was not to be created.</summary>
    IStoredFile? Open(string name, bool create);

    /// <summary>False: there was none.</summary>
    bool Delete(string name);
}

/// <summary>A stored file, for many threads.</summary>
internal interface IStoredFile : IDisposable
{
    /// <summary>Bytes; after a crash those up to the last that isn't zero, but no fewer than were flushed.</summary>
    long Length { get; }

    /// <summary>A transaction begins while no other is open, so it may see what another process has written.</summary>
    void BeginReading() { }

    /// <summary>Returns how many bytes, fewer only at the end.</summary>
    int Read(long offset, Span<byte> to);

    /// <summary>
    /// Writes ranges that have nothing in common, side by side: after a crash before its return any of their pages may
    /// be missing.
    /// </summary>
    void Write(ReadOnlySpan<WrittenPiece> pieces, ReadOnlySpan<byte> buffer);

    /// <summary>Makes the length outlive a crash.</summary>
    void Flush();

    /// <summary>Cuts it, or makes it longer by zeros.</summary>
    void SetLength(long length);
}
