using System.Buffers;

namespace Rum.KeyValue.Network;

/// <summary>
/// A connection's replies that wait for a commit, and the messages that were published to it behind them. An empty one
/// holds no memory. Under the connection's lock.
/// </summary>
internal sealed class HeldReplies
{
    // The most that is worth holding while further commands run, and that goes back to the pool.
    private const int SmallMax = 1 << 20;

    private byte[] _bytes = [];
    private int _length,
        _ofMessages;

    /// <summary>The commit that the last reply needs.</summary>
    public long Commit { get; private set; }

    /// <summary>Whether a command of these replies may have written.</summary>
    public bool Wrote { get; set; }

    public bool IsEmpty => _length == 0;

    public bool IsLarge => _length > SmallMax;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _length);

    public void AddReply(ReadOnlySpan<byte> bytes, long commit)
    {
        Commit = commit;
        Add(bytes);
    }

    /// <summary>False: too many messages wait.</summary>
    public bool TryAddMessage(ReadOnlySpan<byte> bytes)
    {
        if (_ofMessages > ClientSocket.MessageBytesMax)
            return false;
        _ofMessages += bytes.Length;
        Add(bytes);
        return true;
    }

    public void Clear()
    {
        Replace([]);
        _length = _ofMessages = 0;
    }

    private void Add(ReadOnlySpan<byte> bytes)
    {
        int length = checked(_length + bytes.Length);
        if (length > _bytes.Length)
        {
            int size = (int)Math.Clamp(2L * _bytes.Length, length, Array.MaxLength);
            byte[] larger =
                size <= SmallMax ? ArrayPool<byte>.Shared.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
            Bytes.CopyTo(larger);
            Replace(larger);
        }
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length = length;
    }

    private void Replace(byte[] bytes)
    {
        if (_bytes.Length is > 0 and <= SmallMax)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
    }
}
