using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Ring;
using Rum.Pager.Files;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>The entry point of Native/volume.h, which documents it.</summary>
internal static unsafe class VolumeExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_volume_open")]
    private static nint Open(
        byte* name,
        long bytes,
        uint flags,
        long waitMs,
        delegate* unmanaged<long, int> storesZeros,
        Facts* facts
    )
    {
        try
        {
            using SessionFiles.Use files = ProcessRuntime.Current.Files.Enter();
            RemoteDirectory volume = files.Service.OpenVolume(
                Marshal.PtrToStringUTF8((nint)name) ?? "",
                bytes,
                Arguments.FlagsOf(flags),
                Arguments.CopiesOf(flags),
                TimeSpan.FromMilliseconds(waitMs),
                out LastWriter previous
            );
            if (storesZeros != null)
                volume.StoresZeros = page => storesZeros(page << Layout.PageShift) != 0;
            ClusterView view = files.Service.View;
            Span<byte> cluster = stackalloc byte[16];
            view.ClusterId.TryWriteBytes(cluster);
            *facts = new Facts(
                volume.Pages.Length,
                StableHash.Mix(StableHash.Mix(BinaryPrimitives.ReadUInt128LittleEndian(cluster)), view.Generation),
                volume.Handle.Segment.Value,
                volume.Handle.Token,
                previous.Token,
                previous.MayHaveLostWrites ? 1UL : 0
            );
            return FileExports.Register(volume.Pages);
        }
        catch (Exception failure)
        {
            return LastError.SetAndReturnNull(failure);
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Facts(
        long Bytes,
        ulong Cluster,
        ulong Segment,
        ulong Token,
        ulong PreviousToken,
        ulong MayHaveLostWrites
    );
}
