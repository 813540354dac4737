namespace Rum.KeyValue.Network;

/// <summary>Counts a server's connections and their bytes, which exclude those of TLS. Any thread.</summary>
internal sealed class Traffic
{
    private long _accepted,
        _rejected,
        _received,
        _sent;

    public long Accepted => Volatile.Read(ref _accepted);

    public long Rejected => Volatile.Read(ref _rejected);

    public long Received => Volatile.Read(ref _received);

    public long Sent => Volatile.Read(ref _sent);

    public void Accept() => Interlocked.Increment(ref _accepted);

    public void Reject() => Interlocked.Increment(ref _rejected);

    public void Receive(int bytes) => Interlocked.Add(ref _received, bytes);

    public void Send(int bytes) => Interlocked.Add(ref _sent, bytes);

    public void Reset() => (_accepted, _rejected, _received, _sent) = (0, 0, 0, 0);
}
