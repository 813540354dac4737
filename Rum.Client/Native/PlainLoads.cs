using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.Native;

/// <summary>Refuses spans and references that could deadlock with a silo in this process.</summary>
internal static class PlainLoads
{
    /// <summary>Returns the address. One load after the session's first call, unless there is a silo.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static nint Checked(nint address, long length)
    {
        if (!Cohosting.HasPlainLoads)
            Check(address, length);
        return address;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Check(nint address, long length)
    {
        if (!NativeSession.Exists || Cohosting.TryAllowPlainLoads())
            return;
        if (LibRum.rum_client_may_fault(address, length) != 0)
            throw RumErrors.Create(
                RumError.BadConfiguration,
                "A silo runs in this process, so plain loads and stores are refused: a page fault in managed code "
                    + "blocks garbage collection, which stops the silo that has to serve the page. Use Read and "
                    + "Write, pin the range first, or run the silo in a process of its own."
            );
    }
}
