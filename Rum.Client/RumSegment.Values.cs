using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Native;

namespace Rum;

// Single values. Local ones bypass the gate, so a shrink and a writer's disposal also end the view.
public sealed partial class RumSegment
{
    private volatile ValueView? _view;

    /// <summary>Reads one value; as <see cref="Read(long, Span{byte})"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T Read<T>(long offset)
        where T : unmanaged
    {
        T value = default;
        if (!TryCopyLocal(offset, ref value, write: false))
            Read(offset, MemoryMarshal.AsBytes(new Span<T>(ref value)));
        return value;
    }

    /// <summary>Writes one value; as <see cref="Write(long, ReadOnlySpan{byte})"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write<T>(long offset, T value)
        where T : unmanaged
    {
        if (Access == RumAccess.Read || !TryCopyLocal(offset, ref value, write: true))
            Write(offset, MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryCopyLocal<T>(long offset, ref T value, bool write)
        where T : unmanaged
    {
        // The view is read first: one that was opened after a shrink then comes with the new length.
        ValueView? view = _view;
        if (_closed || offset < 0 || offset > Length - Unsafe.SizeOf<T>())
            return false;
        ValueCopy result = view is null ? ValueCopy.Expired : view.Copy(offset, ref value, write);
        if (result == ValueCopy.Expired)
            OpenView();
        return result == ValueCopy.Copied;
    }

    private void OpenView()
    {
        UseGate gate = Enter();
        _view = ValueView.Open(_address);
        gate.Exit();
    }

    // After the gate has drained.
    private void EndView()
    {
        if (_view is not null)
            LibRum.rum_client_end_views(_address);
    }
}
