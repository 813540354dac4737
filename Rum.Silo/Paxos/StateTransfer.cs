namespace Rum.Silo.Paxos;

/// <summary>
/// Fetches what others decided, and serves those who fetch: values while they are kept, else the state in pieces.
/// </summary>
internal sealed class StateTransfer(DecreeLog log, IReplicated machine, PaxosOptions options, List<Outgoing> outbox)
{
    private long _fetchAtNs = long.MinValue;
    private byte[] _incoming = [];
    private ulong _incomingDecree;
    private long _incomingBytes;
    private (ulong Decree, byte[] Bytes) _captured;

    /// <summary>Whether all pieces of a state have come.</summary>
    public bool IsComplete => _incomingBytes == _incoming.Length;

    /// <summary>Asks a seat for what is missing, unless that was just done.</summary>
    public void FetchFrom(ulong from, long nowNs)
    {
        if (nowNs < _fetchAtNs)
            return;
        _fetchAtNs = nowNs + options.ResendNs;
        Send(from, new Fetch(log.Chosen, log.Blank, _incomingDecree, _incomingBytes));
    }

    /// <summary>
    /// Decrees have come: a state that was begun isn't needed, and the next ones may be asked for at once.
    /// </summary>
    public void DecreesArrived() => (_fetchAtNs, _incomingBytes) = (long.MinValue, 0);

    /// <summary>Takes a piece of a state; false: it is not the one that is needed next.</summary>
    public bool Take(StatePiece piece)
    {
        if ((!log.Blank && piece.Decree <= log.Chosen) || piece.Total is < 0 or > int.MaxValue)
            return false;
        if (piece.Decree != _incomingDecree || _incomingBytes == 0)
        {
            if (piece.Offset != 0)
                return false;
            (_incomingDecree, _incoming, _incomingBytes) = (piece.Decree, new byte[piece.Total], 0);
        }
        if (
            piece.Offset != _incomingBytes
            || piece.Total != _incoming.Length
            || piece.Offset + piece.Bytes.Length > piece.Total
        )
            return false;
        piece.Bytes.CopyTo(_incoming, (int)piece.Offset);
        _incomingBytes += piece.Bytes.Length;
        _fetchAtNs = long.MinValue;
        return true;
    }

    /// <summary>Puts the complete state into the log.</summary>
    public void Install()
    {
        log.Install(_incomingDecree, _incoming);
        _captured = default;
        (_incoming, _incomingBytes, _incomingDecree) = ([], 0, 0);
    }

    /// <summary>Sends a seat the next that it lacks; false: it has everything.</summary>
    public bool Serve(ulong to, Fetch fetch)
    {
        bool continues =
            fetch.Offset > 0
            && _captured.Bytes is not null
            && fetch.State == _captured.Decree
            && fetch.Offset < _captured.Bytes.Length;
        if (!continues && !fetch.Blank && fetch.After >= log.Chosen)
            return false;
        if (continues || fetch.Blank || log.Kept.Count == 0 || log.Kept[0].Decree > fetch.After + 1)
            SendState(to, fetch, continues ? fetch.Offset : 0);
        else
            SendDecrees(to, fetch.After + 1);
        return true;
    }

    private void SendDecrees(ulong to, ulong first)
    {
        var values = new List<byte[]>();
        int bytes = 0;
        for (
            int i = (int)(first - log.Kept[0].Decree);
            i < log.Kept.Count && (values.Count == 0 || bytes + log.Kept[i].Value.Length <= options.PieceBytes);
            i++
        )
        {
            values.Add(log.Kept[i].Value);
            bytes += log.Kept[i].Value.Length + 4;
        }
        Send(to, new Learn(first, values));
    }

    private void SendState(ulong to, Fetch fetch, long offset)
    {
        // The same capture serves everybody who is behind, until one needs a newer one.
        if (offset == 0 && (_captured.Bytes is null || (!fetch.Blank && _captured.Decree <= fetch.After)))
            _captured = (log.Chosen, machine.Capture());
        int length = (int)Math.Min(options.PieceBytes, _captured.Bytes.Length - offset);
        Send(
            to,
            new StatePiece(
                _captured.Decree,
                _captured.Bytes.Length,
                offset,
                _captured.Bytes.AsSpan((int)offset, length).ToArray()
            )
        );
    }

    private void Send(ulong to, PaxosMessage message) => outbox.Add(new Outgoing(to, message, AfterSync: false));
}
