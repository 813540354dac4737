using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.Pager.Files;

/// <summary>Buffers of a page each: for parts of pages, for the table, and to receive into.</summary>
internal sealed unsafe class PageBuffers : IDisposable
{
    private readonly NativeRegion _memory;
    private readonly nint[] _free;
    private int _count;

    public PageBuffers(int count)
    {
        _memory = new NativeRegion((long)count << Layout.PageShift);
        _free = new nint[count];
        for (int i = count - 1; i >= 0; i--)
            Give(_memory.Start + ((long)i << Layout.PageShift));
    }

    /// <summary>False: all are in use.</summary>
    public bool TryTake(out byte* buffer)
    {
        buffer = _count > 0 ? (byte*)_free[--_count] : null;
        return buffer != null;
    }

    public void Give(byte* buffer) => _free[_count++] = (nint)buffer;

    public void Dispose() => _memory.Dispose();
}
