namespace Rum.KeyValue.Devices;

/// <summary>Keeps reads of a part of a log waiting until it is written. Each waits for one client's command.</summary>
internal sealed class HeldReads
{
    private readonly Lock _gate = new();
    private readonly List<(long Until, DeviceRequest Read)> _waiting = [];
    private long _from,
        _until;
    private int _exempt;

    /// <summary>From now on, reads that overlap these bytes wait.</summary>
    public void Hold(long from, long until)
    {
        lock (_gate)
        {
            _from = _until == 0 ? from : _from;
            Volatile.Write(ref _until, until);
        }
    }

    /// <summary>The calling thread reads back the sector at which its write begins: that read must not wait.</summary>
    public void ExemptThisThread() => Volatile.Write(ref _exempt, Environment.CurrentManagedThreadId);

    /// <summary>Called at each write, which ends the exemption of its thread.</summary>
    public void NoteWrite() => Interlocked.CompareExchange(ref _exempt, 0, Environment.CurrentManagedThreadId);

    /// <summary>False: the read need not wait, and the caller sends it.</summary>
    public bool TryHold(DeviceRequest read, long offset, long length)
    {
        if (Volatile.Read(ref _until) <= offset)
            return false;
        lock (_gate)
        {
            if (_until <= offset || offset + length <= _from || _exempt == Environment.CurrentManagedThreadId)
                return false;
            _waiting.Add((_until, read));
            return true;
        }
    }

    /// <summary>Sends the reads that waited for the bytes before an address.</summary>
    public void Release(long until)
    {
        List<(long Until, DeviceRequest Read)> released;
        lock (_gate)
        {
            released = _waiting.FindAll(one => one.Until <= until);
            _waiting.RemoveRange(0, released.Count);
            _from = Math.Max(_from, until);
            if (_until <= until)
                (_until, _exempt) = (0, 0);
        }
        foreach ((_, DeviceRequest read) in released)
            read.Queue();
    }
}
