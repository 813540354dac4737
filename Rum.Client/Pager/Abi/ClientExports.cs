using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>
/// What the .NET API needs beyond rum.h. Not part of the C ABI: its other end is Rum.Client/Native, built with it.
/// </summary>
internal static unsafe class ClientExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_configure")]
    private static int Configure(byte* name, byte* value)
    {
        try
        {
            ClientOverrides.IsDotNet = true;
            ClientOverrides.Set(Marshal.PtrToStringUTF8((nint)name)!, Marshal.PtrToStringUTF8((nint)value));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_state")]
    private static int State() =>
        (int)(
            ProcessRuntime.IfStarted is not { } runtime ? RumError.NotInitialized
            : runtime.Expired ? RumError.SessionExpired
            : RumError.None
        );

    [UnmanagedCallersOnly(EntryPoint = "rum_client_allocate")]
    private static int ClientAllocate(ClientAllocation* request, ClientSegment* segment, byte* name, int kind)
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            nint address = runtime.Segments.Allocate(
                (nuint)request->Bytes,
                new UInt128(request->KeyHigh, request->KeyLow),
                TagOf(name, kind),
                request->Silos(),
                Arguments.FlagsOf((uint)request->Flags),
                Arguments.CopiesOf((uint)request->Flags)
            );
            *segment = Describe(runtime.Segments.At(address));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_open")]
    private static int ClientOpen(ulong keyHigh, ulong keyLow, int write, ClientSegment* segment, byte* name, int kind)
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            nint address = runtime.Segments.Open(
                new UInt128(keyHigh, keyLow),
                TagOf(name, kind),
                write != 0 ? OpenMode.Write : OpenMode.Read,
                out _
            );
            *segment = Describe(runtime.Segments.At(address));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_clone")]
    private static int ClientClone(
        nint source,
        ulong keyHigh,
        ulong keyLow,
        ClientSegment* segment,
        byte* name,
        int kind
    )
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            nint address = runtime.Segments.Clone(source, new UInt128(keyHigh, keyLow), TagOf(name, kind));
            *segment = Describe(runtime.Segments.At(address));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_delete")]
    private static int ClientDelete(ulong keyHigh, ulong keyLow)
    {
        try
        {
            ProcessRuntime.Current.Segments.FreeKey(0, new UInt128(keyHigh, keyLow));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_resize")]
    private static int ClientResize(nint address, long bytes, ClientSegment* segment)
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            MappedSegment mapped = runtime.Segments.At(address);
            runtime.Segments.Resize(mapped, (nuint)bytes, openersFollow: true);
            *segment = Describe(mapped);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_refresh")]
    private static int ClientRefresh(nint address)
    {
        try
        {
            SegmentMapper segments = ProcessRuntime.Current.Segments;
            segments.DropPages(segments.At(address));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_flush_except")]
    private static int ClientFlushExcept(nint* skipped, int count)
    {
        try
        {
            ProcessRuntime.Current.FlushExcept(new ReadOnlySpan<nint>(skipped, count).ToArray());
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_hold")]
    private static int ClientHold(nint address, long length, int lasts, nint cancelled)
    {
        try
        {
            if (lasts != 0)
                ProcessRuntime.Current.Pin(address, (nuint)length, cancelled);
            else
                ProcessRuntime.Current.Hold(address, length, cancelled);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_prefetch_pages")]
    private static int ClientPrefetchPages(nint address, long length, int* pages, int count)
    {
        try
        {
            ProcessRuntime.Current.Prefetch(address, (nuint)length, new ReadOnlySpan<int>(pages, count).ToArray());
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_end_hold")]
    private static int ClientEndHold(nint address, long length)
    {
        ProcessRuntime.IfStarted?.Resident.EndHold(address, length);
        return 0;
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_try_pin")]
    private static int ClientTryPin(nint address, long length)
    {
        if (ProcessRuntime.IfStarted is not { } runtime)
            return LastError.SetCode(RumError.NotInitialized);
        RumError error = runtime.Resident.TryPin(address, length);
        return error is RumError.None or RumError.Pending ? (int)error : LastError.SetCode(error);
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_try_unpin")]
    private static int ClientTryUnpin(nint address, long length)
    {
        ProcessRuntime.IfStarted?.Resident.EndTryPin(address, length);
        return 0;
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_try_read")]
    private static int ClientTryRead(nint address, nint to, long length) => TryCopy(address, to, length, false);

    [UnmanagedCallersOnly(EntryPoint = "rum_client_try_write")]
    private static int ClientTryWrite(nint address, nint from, long length) => TryCopy(address, from, length, true);

    [UnmanagedCallersOnly(EntryPoint = "rum_client_read")]
    private static int ClientRead(nint address, nint to, long length) => Copy(address, to, length, false);

    [UnmanagedCallersOnly(EntryPoint = "rum_client_write")]
    private static int ClientWrite(nint address, nint from, long length) => Copy(address, from, length, true);

    [UnmanagedCallersOnly(EntryPoint = "rum_client_statistics")]
    private static int ClientStatistics(ClientCounters* counters)
    {
        try
        {
            ProcessRuntime.Current.Statistics.Count(out *counters);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    private static int TryCopy(nint address, nint local, long length, bool write)
    {
        if (length == 0)
            return 0;
        if (ProcessRuntime.IfStarted is not { } runtime)
            return LastError.SetCode(RumError.NotInitialized);
        RumError error = runtime.Resident.TryCopy(address, local, length, write);
        return error is RumError.None or RumError.Pending ? (int)error : LastError.SetCode(error);
    }

    private static int Copy(nint address, nint local, long length, bool write)
    {
        try
        {
            ProcessRuntime.Current.Copier.Copy(address, local, length, write);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    internal static SegmentTag? TagOf(byte* name, int kind) =>
        Marshal.PtrToStringUTF8((nint)name) is { } text ? SegmentTag.Of(text, (SegmentKind)kind) : null;

    internal static ClientSegment Describe(MappedSegment segment) =>
        new()
        {
            Address = segment.Address,
            Length = segment.Bytes,
            Id = segment.Segment.Value,
            ReadOnly = segment.Writable ? 0 : 1,
            Published = segment.IsPublished ? 1 : 0,
        };
}
