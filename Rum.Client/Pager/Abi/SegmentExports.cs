using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>Entry points for segments of their own. Keys are HASH_TYPE, places are Location, both by address.</summary>
internal static unsafe class SegmentExports
{
    private const int IpBytes = 45;

    private const int MacBytes = 6;

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_alloc_segment")]
    private static nint AllocateSegment(nuint size, byte* key, byte* locations, int count, uint flags)
    {
        try
        {
            RumRuntime runtime = ProcessRuntime.Current;
            SegmentFlags kind = Arguments.FlagsOf(flags);
            UInt128 named = key == null ? UInt128.Zero : Arguments.ReadKey(key).Value;
            Span<SiloId> silos = stackalloc SiloId[count];
            for (int i = 0; i < count; i++)
            {
                silos[i] = SiloAt(runtime, locations + (i * (IpBytes + MacBytes)));
                // Of one place "anywhere" is an answer; of several it would make one copy fewer.
                if (count > 1 && silos[i].Value == 0)
                    throw new CallException(RumError.InvalidArgument, "each of several locations needs an address.");
            }
            return runtime.Segments.Allocate(
                size,
                named,
                RecentNames.Find(named),
                SiloSet.Of(silos),
                kind,
                Arguments.CopiesOf(flags)
            );
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_create")]
    private static nint Create(byte* name, nuint size, uint flags)
    {
        try
        {
            (UInt128 key, SegmentTag? tag) = ResolveNew(name);
            return ProcessRuntime.Current.Segments.Allocate(
                size,
                key,
                tag,
                default,
                Arguments.FlagsOf(flags),
                Arguments.CopiesOf(flags)
            );
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_clone")]
    private static nint Clone(nint source, byte* key)
    {
        try
        {
            SegmentMapper segments = ProcessRuntime.Current.Segments;
            UInt128 named = key == null ? UInt128.Zero : Arguments.ReadKey(key).Value;
            return segments.Clone(source, named, RecentNames.Find(named));
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    // 32 hex digits are a key.
    internal static (UInt128 Key, SegmentTag? Tag) Resolve(ReadOnlySpan<byte> name) =>
        SegmentKey.TryParse(Encoding.Latin1.GetString(name), out SegmentKey key) && !key.IsAnonymous
            ? (key.Value, null)
            : (SegmentKey.FromName(name).Value, SegmentTag.Of(name, SegmentKind.Segment));

    // The name of a new segment must be one that the cluster can store.
    internal static (UInt128 Key, SegmentTag? Tag) ResolveNew(byte* name) =>
        Resolve(Arguments.ReadName(name)) is { Tag: not { Name: "" } } storable
            ? storable
            : throw new CallException(
                RumError.InvalidArgument,
                $"a segment name must be UTF-8 of at most {SegmentTag.NameBytesMax} bytes; choose another."
            );

    private static SiloId SiloAt(RumRuntime runtime, byte* location)
    {
        var ip = new ReadOnlySpan<byte>(location, IpBytes);
        int end = ip.IndexOf((byte)0);
        return runtime.Segments.FindSilo(
            Encoding.UTF8.GetString(end < 0 ? ip : ip[..end]),
            new ReadOnlySpan<byte>(location + IpBytes, MacBytes)
        );
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_free_key")]
    private static int FreeKey(nint address, byte* key)
    {
        try
        {
            ProcessRuntime.Current.Segments.FreeKey(address, Arguments.ReadKey(key).Value);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_get")]
    private static nint Get(byte* key)
    {
        try
        {
            SegmentMapper segments = ProcessRuntime.Current.Segments;
            UInt128 named = Arguments.ReadKey(key).Value;
            return segments.Open(named, RecentNames.Find(named), OpenMode.WriteElseRead, out _);
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_open")]
    private static nint Open(byte* name, int mode, nuint* size)
    {
        try
        {
            ReadOnlySpan<byte> given = Arguments.ReadName(name);
            if (mode is < 0 or > 2)
                throw new CallException(
                    RumError.InvalidArgument,
                    $"the mode {mode} is unknown; valid modes are RUM_READ, RUM_WRITE and RUM_WRITE_ELSE_READ."
                );
            (UInt128 key, SegmentTag? tag) = Resolve(given);
            nint address = ProcessRuntime.Current.Segments.Open(key, tag, (OpenMode)mode, out long bytes);
            if (size != null)
                *size = (nuint)bytes;
            return address;
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_refresh")]
    private static int Refresh(nint address, nuint* size)
    {
        try
        {
            *size = (nuint)ProcessRuntime.Current.RefreshSegment(address);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_close")]
    private static int Close(nint address)
    {
        try
        {
            ProcessRuntime.Current.CloseSegment(address);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }
}
