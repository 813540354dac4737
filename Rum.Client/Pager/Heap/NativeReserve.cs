using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Pager.Heap;

/// <summary>
/// Local memory for the heap's books: address space reserved once, zeros where it is used, inaccessible elsewhere. So
/// tables can be indexed by page number over terabytes without a lookup and without ever being moved.
/// </summary>
internal static unsafe class NativeReserve
{
    /// <summary>
    /// Reserves <paramref name="bytes"/> of address space. Throws <see cref="OutOfMemoryException"/> when the address
    /// space is limited.
    /// </summary>
    public static void* Take(long bytes)
    {
        nint address = SparseAreas.Map(bytes, Mappings.PROT_NONE);
        if (address == -1)
        {
            throw new OutOfMemoryException(
                $"mmap of {bytes} bytes for the heap's tables failed with errno {Marshal.GetLastPInvokeError()}; "
                    + "is the address space limited (ulimit -v), or locked (mlockall) with a limit (ulimit -l)?"
            );
        }
        return (void*)address;
    }

    /// <summary>Makes a part of it accessible. Throws <see cref="OutOfMemoryException"/>.</summary>
    public static void Use(void* part, long bytes)
    {
        if (!SparseAreas.Use(part, bytes))
            throw new OutOfMemoryException(
                $"mprotect of {bytes} bytes of the heap's tables failed with errno {Marshal.GetLastPInvokeError()}."
            );
    }

    /// <summary>Gives back what <see cref="Take"/> gave.</summary>
    public static void Return(void* address, long bytes) => SparseAreas.Unmap((nint)address, bytes);
}
