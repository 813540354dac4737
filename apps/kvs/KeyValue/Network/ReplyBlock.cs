using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Rum.KeyValue.Network;

/// <summary>
/// Where the engine writes replies before they are sent. A connection has one only while something is written to it, so
/// that thousands of idle ones need none, and a thread takes the one that it gave back last, which its CPU still knows.
/// </summary>
internal sealed unsafe class ReplyBlock
{
    // As large as the engine expects.
    private const int Size = 1 << 17;

    private const int IdleMax = 64;

    private static readonly ConcurrentBag<ReplyBlock> s_idle = [];

    [ThreadStatic]
    private static ReplyBlock? t_last;

    // Pinned, since the engine keeps pointers into it.
    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(Size, pinned: true);

    /// <summary>Its first byte.</summary>
    public byte* Start => (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_bytes));

    /// <summary>Behind its last one.</summary>
    public byte* End => Start + Size;

    /// <summary>Takes one.</summary>
    public static ReplyBlock Take()
    {
        if (t_last is not { } last)
            return s_idle.TryTake(out ReplyBlock? idle) ? idle : new ReplyBlock();
        t_last = null;
        return last;
    }

    /// <summary>Gives it back.</summary>
    public void Return()
    {
        if (t_last is null)
            t_last = this;
        else if (s_idle.Count < IdleMax)
            s_idle.Add(this);
    }
}
