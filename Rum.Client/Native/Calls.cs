using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Session;

namespace Rum.Native;

/// <summary>The calls of librum.so in the types of .NET; return <c>RumError</c> numbers.</summary>
internal static unsafe class Calls
{
    internal const int Absent = (int)RumError.Pending;

    internal static int Allocate(long bytes, in RumAllocation allocation, out NativeSegment segment)
    {
        SegmentTag? tag = allocation.Tag;
        AllocateRequest request = RequestOf(bytes, allocation);
        fixed (NativeSegment* result = &segment)
            return LibRum.rum_client_allocate(&request, result, tag?.Name, (int)(tag?.Kind ?? default));
    }

    /// <summary>With 0 bytes, the draft is a clone of the name's segment.</summary>
    internal static int Draft(long bytes, in RumAllocation named, out NativeSegment segment)
    {
        AllocateRequest request = RequestOf(bytes, named);
        fixed (NativeSegment* result = &segment)
            return LibRum.rum_client_draft(&request, result, named.Tag?.Name);
    }

    internal static int ListNames(string prefix, List<RumNameInfo> names)
    {
        NativeName* list = null;
        int code = LibRum.rum_client_list_names(prefix, &list, out int count);
        for (NativeName* it = list; code == 0 && it < list + count; it++)
            names.Add(
                new RumNameInfo(Text(it->Name), Text(it->Kind))
                {
                    Key = SegmentKey.Parse(Text(it->Key)),
                    Version = it->Version,
                    Length = it->Size,
                    IsPublished = it->Published != 0,
                }
            );
        NativeMemory.Free(list);
        return code;

        static string Text(byte* text) => Marshal.PtrToStringUTF8((nint)text)!;
    }

    private static AllocateRequest RequestOf(long bytes, in RumAllocation allocation) =>
        new()
        {
            Bytes = bytes,
            KeyHigh = (ulong)(allocation.Key.Value >> 64),
            KeyLow = (ulong)allocation.Key.Value,
            Flags =
                (allocation.Sparse ? 1 : 0)
                | (
                    allocation.AcrossRacks switch
                    {
                        true => 2,
                        false => 4,
                        null => 0,
                    }
                )
                | ((int)Math.Min((uint)allocation.Copies, 15) << 8),
            Silo0 = allocation.SiloAt(0),
            Silo1 = allocation.SiloAt(1),
            Silo2 = allocation.SiloAt(2),
            Silo3 = allocation.SiloAt(3),
            Silo4 = allocation.SiloAt(4),
        };

    internal static int Open(SegmentKey key, SegmentTag? tag, RumAccess access, out NativeSegment segment)
    {
        fixed (NativeSegment* result = &segment)
        {
            return LibRum.rum_client_open(
                (ulong)(key.Value >> 64),
                (ulong)key.Value,
                access == RumAccess.Write ? 1 : 0,
                result,
                tag?.Name,
                (int)(tag?.Kind ?? default)
            );
        }
    }

    internal static int Clone(nint source, SegmentKey key, SegmentTag? tag, out NativeSegment segment)
    {
        fixed (NativeSegment* result = &segment)
            return LibRum.rum_client_clone(
                source,
                (ulong)(key.Value >> 64),
                (ulong)key.Value,
                result,
                tag?.Name,
                (int)(tag?.Kind ?? default)
            );
    }

    internal static int Delete(SegmentKey key) => LibRum.rum_client_delete((ulong)(key.Value >> 64), (ulong)key.Value);

    internal static int Resize(nint address, long bytes, out NativeSegment segment)
    {
        fixed (NativeSegment* result = &segment)
            return LibRum.rum_client_resize(address, bytes, result);
    }

    internal static int TryRead(nint address, Span<byte> to)
    {
        fixed (byte* bytes = to)
            return LibRum.rum_client_try_read(address, bytes, to.Length);
    }

    internal static int Read(nint address, Span<byte> to)
    {
        fixed (byte* bytes = to)
            return LibRum.rum_client_read(address, bytes, to.Length);
    }

    internal static int TryWrite(nint address, ReadOnlySpan<byte> from)
    {
        fixed (byte* bytes = from)
            return LibRum.rum_client_try_write(address, bytes, from.Length);
    }

    internal static int Write(nint address, ReadOnlySpan<byte> from)
    {
        fixed (byte* bytes = from)
            return LibRum.rum_client_write(address, bytes, from.Length);
    }

    /// <summary>Waits for a change of a name, and throws. Null: the pinned flag has cancelled it.</summary>
    internal static RumSegmentState? Watch(UInt128 key, RumSegmentState known, ref int cancelled)
    {
        (ulong version, long length, int lost) = (known.Version, known.Length, known.IsLost ? 1 : 0);
        int code = LibRum.rum_client_watch(
            (ulong)(key >> 64),
            (ulong)key,
            ref version,
            ref length,
            ref lost,
            ref cancelled
        );
        if (code == (int)RumError.Timeout)
            return null;
        RumErrors.ThrowOnFailure(code);
        return new RumSegmentState
        {
            Version = version,
            Length = length,
            IsLost = lost != 0,
        };
    }

    /// <summary>The code of a call that returns a handle.</summary>
    internal static int Handle(nint handle) => handle != 0 ? 0 : LibRum.rum_last_error_code();

    internal static long ListFiles(nint directory, string prefix, Span<byte> to)
    {
        fixed (byte* bytes = to)
            return LibRum.rum_client_dir_list(directory, prefix, bytes, to.Length);
    }

    internal static ClientStatistics Statistics()
    {
        ClientStatistics statistics;
        RumErrors.ThrowOnFailure(LibRum.rum_client_statistics(&statistics));
        return statistics;
    }
}
