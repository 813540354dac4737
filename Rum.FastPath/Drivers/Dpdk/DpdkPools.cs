using Rum.Core;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>A port's buffers. A stopped port still holds some, so they stay until its device is taken away.</summary>
internal sealed unsafe class DpdkPools
{
    private const int PacketDataRoom = 8192;

    // Two VLAN tags, the CRC and virtio's header, which drivers count against a buffer.
    private const int DriverOverhead = 32;
    private const uint Cache = 128,
        XdpFill = 2048;

    // The bursts in the driver's hands, and the caches of two threads.
    private const uint Reserve = (4 * DpdkDriver.BurstMax) + 511;

    // Each further queue may have an engine, with two bursts in hand and a cache that overflows by half.
    private const uint EngineReserve = (2 * DpdkDriver.BurstMax) + (Cache / 2);

    private static int _number;
    private readonly DpdkPort _port;

    /// <summary>Throws <see cref="DpdkException"/>.</summary>
    public DpdkPools(DpdkPort port, in NativePortSetup setup)
    {
        _port = port;
        int number = Interlocked.Increment(ref _number),
            frame = (DpdkPort.EthernetHeader + port.MtuMost + 63) & ~63;
        // vmxnet3 fills two rings for each queue.
        uint rings = port.DriverName == "net_vmxnet3" ? 2u : 1u,
            reserve = Reserve + ((setup.Queues - 1u) * EngineReserve),
            receive = (setup.Queues * ((rings * setup.ReceiveDescriptors) + Cache)) + reserve,
            send = (setup.Queues * (setup.SendDescriptors + Cache)) + reserve;
        if (port.SharesBuffers)
        {
            // The kernel's fill ring takes 2,048 buffers whatever is asked for. What isn't of the area shared with the
            // kernel would be copied into it once more.
            Receive = Send = Create($"rum-rx-{number}", receive + (setup.Queues * 2u * XdpFill), Layout.PageSize);
            return;
        }
        Receive = Create($"rum-rx-{number}", receive, DpdkLibrary.Headroom + ReceiveBytes(port));
        Send = Create($"rum-tx-{number}", send, DpdkLibrary.Headroom + frame);
        Chain = port.SendsFromPlace ? Create($"rum-ext-{number}", send, 0) : null;
    }

    public void* Receive { get; private set; }

    public void* Send { get; private set; }

    /// <summary>Segments without data of their own, where pages are sent from their place.</summary>
    public void* Chain { get; private set; }

    /// <summary>Whether the started port has left enough to receive a burst with.</summary>
    public bool HasSpare => NativeMethods.rum_dpdk_pool_available(Receive) >= DpdkDriver.BurstMax;

    public void Free()
    {
        if (Receive != null)
            NativeMethods.rum_dpdk_pool_free(Receive);
        if (Send != null && Send != Receive)
            NativeMethods.rum_dpdk_pool_free(Send);
        if (Chain != null)
            NativeMethods.rum_dpdk_pool_free(Chain);
        Receive = Send = Chain = null;
    }

    // The longest packet fits one buffer, also where the driver rounds that down to whole KiB (ixgbe, igb). The packet
    // socket's driver wants a whole slot of its ring.
    private static int ReceiveBytes(DpdkPort port) =>
        port.DriverName == "net_af_packet"
            ? Math.Max(PacketDataRoom, port.FrameSize)
            : Math.Max(
                (DpdkPort.EthernetHeader + port.MtuMost + DriverOverhead + 1023) & ~1023,
                (int)port.Info.ReceiveBufferMin
            );

    private void* Create(string name, uint count, int bytes)
    {
        void* pool = _port.SharesBuffers
            ? NativeMethods.rum_dpdk_page_pool(name, count, Cache, _port.Socket)
            : NativeMethods.rum_dpdk_pool(name, count, Cache, (uint)bytes, _port.Socket);
        string[] said = DpdkMessages.Peek();
        if (pool != null && !Array.Exists(said, DpdkMessages.IsDmaFailure))
            return pool;
        if (pool != null)
            NativeMethods.rum_dpdk_pool_free(pool);
        Free();
        throw new DpdkException(
            $"port {_port.Name} has no memory for {count} buffers of {bytes} bytes. "
                + DpdkMessages.Explain(
                    "Give DPDK more: -m 512 after --no-huge, or echo 512 > "
                        + "/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages."
                )
        );
    }
}
