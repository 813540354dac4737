namespace Rum.KeyValue.Devices;

/// <summary>
/// Keeps reads and writes behind the writes of the same bytes that came before them. The engine writes a page of its
/// log that isn't full, and soon again with what came behind; for the second write it reads back how the first one
/// ended, without waiting for it. What it finds too early are zeros, and those would stay.
/// <para>
/// Writes of the two logs stay behind all writes before them. When a write of records has ended the engine takes the
/// earlier ones for saved, with their objects, and may end a checkpoint. And the append-only log has no checksums: a
/// start repeats all that lies before a commit, also where a kill has left a hole.
/// </para>
/// </summary>
internal sealed class WriteOrder
{
    private readonly Lock _gate = new();
    private readonly List<DeviceRequest> _sent = [],
        _waiting = [];
    private volatile int _holders;

    /// <summary>Whether no write is under way or waits.</summary>
    public bool IsIdle => _holders == 0;

    /// <summary>Sends a request, at once or when the writes before it have ended.</summary>
    public void Send(DeviceRequest request)
    {
        // Most reads are of what was written long ago.
        if (request.Holds || _holders > 0)
        {
            lock (_gate)
            {
                if (request.Holds)
                    _holders++;
                if (MustWait(request, _waiting.Count))
                {
                    _waiting.Add(request);
                    return;
                }
                if (request.Holds)
                    _sent.Add(request);
            }
        }
        request.Send();
    }

    /// <summary>One that holds has ended.</summary>
    public void End(DeviceRequest ended)
    {
        List<DeviceRequest>? next = null;
        lock (_gate)
        {
            _holders--;
            _sent.Remove(ended);
            for (int i = 0; i < _waiting.Count; )
            {
                if (MustWait(_waiting[i], i))
                {
                    i++;
                    continue;
                }
                if (_waiting[i].Holds)
                    _sent.Add(_waiting[i]);
                (next ??= []).Add(_waiting[i]);
                _waiting.RemoveAt(i);
            }
        }
        foreach (DeviceRequest one in next ?? [])
            one.Send();
    }

    // For holders under way, and for those among the first so many that wait.
    private bool MustWait(DeviceRequest request, int before)
    {
        foreach (DeviceRequest sent in _sent)
        {
            if (request.Follows(sent))
                return true;
        }
        for (int i = 0; i < before; i++)
        {
            if (_waiting[i].Holds && request.Follows(_waiting[i]))
                return true;
        }
        return false;
    }
}
