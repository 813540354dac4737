using System.Runtime.CompilerServices;

namespace Rum.Native;

/// <summary>The results of rum_client_copy_value.</summary>
internal enum ValueCopy
{
    Copied,
    NotLocal,
    Expired,
}

/// <summary>The fast way to the local values of a segment. It expires when a segment shrinks or is unmapped.</summary>
internal sealed unsafe class ValueView
{
    private InlineArray5<long> _native;

    /// <summary>Null if the segment is no longer mapped.</summary>
    internal static ValueView? Open(nint address)
    {
        var view = new ValueView();
        fixed (long* native = &view._native[0])
            return LibRum.rum_client_open_view(address, native) == 0 ? view : null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ValueCopy Copy<T>(long offset, ref T value, bool write)
        where T : unmanaged
    {
        fixed (long* native = &_native[0])
        fixed (T* local = &value)
            return LibRum.rum_client_copy_value(native, offset, local, sizeof(T), write ? 1 : 0);
    }
}
