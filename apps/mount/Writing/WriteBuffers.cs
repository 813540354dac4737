namespace Rum.Mount;

/// <summary>The buffers in which a mount gathers small writes, each made when it is first needed. Any thread.</summary>
internal sealed class WriteBuffers(int count)
{
    public const int Bytes = 1 << 20;

    private readonly Stack<byte[]> _free = new(count);
    private int _made;

    /// <summary>Null if all are in use.</summary>
    public byte[]? TryTake()
    {
        lock (_free)
        {
            if (_free.TryPop(out byte[]? buffer) || _made == count)
                return buffer;
            _made++;
        }
        return GC.AllocateUninitializedArray<byte>(Bytes, pinned: true);
    }

    public void Give(byte[] buffer)
    {
        lock (_free)
            _free.Push(buffer);
    }
}
