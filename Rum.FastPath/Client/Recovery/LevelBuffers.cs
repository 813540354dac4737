using System.Numerics;
using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Client;

/// <summary>
/// Places for pages that are read from one replica and written to all. Most clients never need them: the memory is made
/// at the first one.
/// </summary>
internal sealed unsafe class LevelBuffers : IDisposable
{
    /// <summary>How many there are.</summary>
    public const int Count = 32;

    private NativeRegion? _memory;
    private uint _used; // a bit for each

    public bool TryTake(out byte* buffer)
    {
        buffer = null;
        if (_used == uint.MaxValue)
            return false;
        _memory ??= new NativeRegion(Count * Layout.PageSize);
        int free = BitOperations.TrailingZeroCount(~_used);
        _used |= 1u << free;
        buffer = _memory.Start + (free * Layout.PageSize);
        return true;
    }

    /// <summary>Gives one back; null is none.</summary>
    public void Give(byte* buffer)
    {
        if (buffer != null)
            _used &= ~(1u << (int)((buffer - _memory!.Start) / Layout.PageSize));
    }

    public void Dispose() => _memory?.Dispose();
}
