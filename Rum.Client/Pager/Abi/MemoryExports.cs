using System.Runtime.InteropServices;
using Rum.Core.Council;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>Entry points for anonymous memory, and for what works on any remote memory.</summary>
internal static unsafe class MemoryExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_alloc")]
    private static nint Allocate(nuint size)
    {
        try
        {
            Failures.CheckAllocation(ProcessRuntime.Current.Heap.Allocate(size, out nint address), size);
            return address;
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_free")]
    private static int Free(nint address)
    {
        try
        {
            ProcessRuntime.Current.Free(address);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_return_half")]
    private static void ReturnHalf(int sizeClass)
    {
        try
        {
            ProcessRuntime.IfStarted?.Heap.ReturnHalf(sizeClass);
        }
        catch (Exception failure)
        {
            LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_aligned_alloc")]
    private static nint AllocateAligned(nuint alignment, nuint size)
    {
        try
        {
            Failures.CheckAllocation(
                ProcessRuntime.Current.Heap.AllocateAligned(size, alignment, out nint address),
                size
            );
            return address;
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_calloc")]
    private static nint AllocateZeros(nuint count, nuint size)
    {
        try
        {
            return ProcessRuntime.Current.AllocateZeros(count, size);
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_realloc")]
    private static nint Reallocate(nint address, nuint size)
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            if (address == 0)
            {
                Failures.CheckAllocation(runtime.Heap.Allocate(size, out nint fresh), size);
                return fresh;
            }
            if (size != 0)
                return runtime.Reallocate(address, size);
            runtime.Free(address);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_usable_size")]
    private static nuint UsableSize(nint address)
    {
        try
        {
            return ProcessRuntime.Current.UsableSize(address);
        }
        catch (Exception failure)
        {
            return (nuint)LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_prefetch")]
    private static int Prefetch(nint address, nuint length)
    {
        try
        {
            ProcessRuntime.Current.Prefetch(address, length);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_pin")]
    private static int Pin(nint address, nuint length)
    {
        try
        {
            ProcessRuntime.Current.Pin(address, length);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_unpin")]
    private static int Unpin(nint address, nuint length)
    {
        try
        {
            ProcessRuntime.Current.Unpin(address, length);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_discard")]
    private static int Discard(nint address, nuint length)
    {
        try
        {
            ProcessRuntime.Current.Discard(address, length);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_flush")]
    private static int Flush(nint address, nuint length)
    {
        try
        {
            ProcessRuntime.Current.Flush(address, length);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_flush_cache")]
    private static int FlushCache()
    {
        try
        {
            ProcessRuntime.Current.FlushCache();
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }
}
