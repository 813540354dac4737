using Rum.Core;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Keys;

/// <summary>
/// The AES half of sealing or opening the next page, computed while a frame is on its way: a program that faults page
/// by page then waits for the hash alone. One for each direction of a driver; one thread.
/// </summary>
internal sealed unsafe class Keystream(bool sending) : IDisposable
{
    // A wrong guess is wasted work: so only after this many pages in a row under one key.
    private const int RunMin = 3;

    private readonly NativeRegion _memory = KeyMemory.NewBlock(Layout.PageSize);

    // Invariant: while _ready, the memory holds the keystream of packet number _next under _key.
    private FrameKey? _key;
    private ulong _next;
    private bool _ready;
    private int _run;

    /// <summary>The keystream of a frame if that was the one expected, else null. For every frame.</summary>
    public byte* Take(FrameKey key, ulong number, int length)
    {
        bool expected = key == _key && number == _next && length == Layout.PageSize;
        byte* stream = expected && _ready ? _memory.Start : null;
        (_key, _next, _ready, _run) = (key, number + 1, false, expected ? Math.Min(_run + 1, RunMin) : 0);
        return stream;
    }

    /// <summary>Computes the next frame's, where a page is likely.</summary>
    public void Prepare()
    {
        if (!_ready && _run == RunMin && _key is { IsErased: false })
            _ready = _key.TryWriteKeystream(sending, _next, _memory.Start);
    }

    /// <summary>Forgets it, as keys are forgotten.</summary>
    public void Erase()
    {
        new Span<byte>(_memory.Start, Layout.PageSize).Clear();
        _ready = false;
    }

    public void Dispose() => _memory.Dispose();
}
