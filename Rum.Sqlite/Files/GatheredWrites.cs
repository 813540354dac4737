namespace Rum.Sqlite.Files;

/// <summary>
/// Writes that wait to be sent together. Their ranges have nothing in common, so that they can go side by side.
/// </summary>
internal sealed class GatheredWrites
{
    /// <summary>The most bytes that are kept.</summary>
    public const int BytesMax = 1 << 20;

    private const int PiecesMax = 256,
        PageBytes = 4096;

    private readonly List<WrittenPiece> _pieces = [];
    private byte[] _buffer = [];
    private int _bytes;

    /// <summary>Whether they go page by page, in the order in which they came.</summary>
    public bool IsInOrder { get; set; }

    /// <summary>Whether there are none.</summary>
    public bool IsEmpty => _pieces.Count == 0;

    /// <summary>Behind the last byte of them in the file; 0: there are none.</summary>
    public long End
    {
        get
        {
            long end = 0;
            foreach (WrittenPiece piece in _pieces)
                end = Math.Max(end, piece.End);
            return end;
        }
    }

    /// <summary>Whether some of a range is among them.</summary>
    public bool Has(long offset, int bytes)
    {
        foreach (WrittenPiece piece in _pieces)
            if (offset < piece.End && offset + bytes > piece.Offset)
                return true;
        return false;
    }

    /// <summary>Takes a write; false: those that are here have to go first.</summary>
    public bool TryAdd(long offset, ReadOnlySpan<byte> from)
    {
        int last = _pieces.Count - 1;
        long end = offset + from.Length;
        bool grows = false;
        for (int i = 0; i <= last; i++)
        {
            WrittenPiece piece = _pieces[i];
            if (offset >= piece.Offset && end <= piece.End)
            {
                from.CopyTo(_buffer.AsSpan(piece.Start + (int)(offset - piece.Offset)));
                return true;
            }
            // Only the last one has room behind it in the buffer.
            grows = i == last && offset >= piece.Offset && offset <= piece.End;
            if (!grows && offset < piece.End && end > piece.Offset)
                return false;
        }
        int start = grows ? _pieces[last].Start + (int)(offset - _pieces[last].Offset) : _bytes;
        if (start + from.Length > BytesMax || (!grows && last + 1 == PiecesMax))
            return false;
        _bytes = start + from.Length;
        if (_bytes > _buffer.Length)
            Array.Resize(ref _buffer, Math.Min(BytesMax, Math.Max(2 * _buffer.Length, _bytes)));
        from.CopyTo(_buffer.AsSpan(start));
        if (grows)
            _pieces[last] = _pieces[last] with { Bytes = _bytes - _pieces[last].Start };
        else
            _pieces.Add(new WrittenPiece(offset, start, from.Length));
        return true;
    }

    /// <summary>
    /// Sends all. What the silos refused stays here. SQLite then takes its transaction back, and writes the next one
    /// over it: it must not come to the silos after all.
    /// </summary>
    public void Send(IStoredFile file)
    {
        if (IsEmpty)
            return;
        if (IsInOrder)
        {
            foreach (WrittenPiece piece in _pieces)
                SendByPages(file, piece);
        }
        else
            file.Write(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_pieces), _buffer);
        _pieces.Clear();
        _bytes = 0;
    }

    private void SendByPages(IStoredFile file, WrittenPiece piece)
    {
        for (int done = 0, bytes; done < piece.Bytes; done += bytes)
        {
            bytes = Math.Min(piece.Bytes - done, PageBytes - (int)((piece.Offset + done) % PageBytes));
            file.Write(piece.Offset + done, _buffer.AsSpan(piece.Start + done, bytes));
        }
    }
}
