using System.Runtime.InteropServices;
using Rum.Core.Council;

namespace Rum.Pager.Abi;

/// <summary>Entry points that wait for a change of a name.</summary>
internal static unsafe class WatchExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_watch")]
    private static int Watch(byte* name, ulong* version, long* size, int* lost, double seconds) =>
        LastError.Try(() =>
            Wait(SegmentExports.Resolve(Arguments.ReadName(name)).Key, version, size, lost, seconds, null)
        );

    /// <summary>For the .NET API: it ends with Timeout once <paramref name="cancelled"/> is not 0.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_watch")]
    private static int ClientWatch(
        ulong keyHigh,
        ulong keyLow,
        ulong* version,
        long* size,
        int* lost,
        int* cancelled
    ) => LastError.Try(() => Wait(new UInt128(keyHigh, keyLow), version, size, lost, -1, cancelled));

    private static void Wait(UInt128 key, ulong* version, long* size, int* lost, double seconds, int* cancelled)
    {
        NameState now = ProcessRuntime.Council.Names.Wait(
            key,
            new NameState(*version, *size, *lost != 0),
            seconds,
            () => cancelled != null && Volatile.Read(ref *cancelled) != 0
        );
        (*version, *size, *lost) = (now.Version, now.Size, now.IsLost ? 1 : 0);
    }
}
