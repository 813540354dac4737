namespace Rum.FastPath.Drivers.Dpdk;

/// <content>Choosing MTU, offloads and interrupts, and starting the port.</content>
internal sealed unsafe partial class DpdkPort
{
    private const int AddressFamilyPacket = 17,
        AddressFamilyXdp = 44;
    private const int JumboMtu = 9000;
    private const int PlainMtu = 1500;

    // The Ethernet header, two VLAN tags and the CRC.
    private const int FrameOverheadMax = 26;
    private const ushort Descriptors = 1024;
    private const ulong MultiSegments = 1UL << 15,
        Scatter = 1UL << 13,
        VlanFilter = 1UL << 9,
        Ipv4Checksum = 1UL << 1,
        UdpChecksum = 1UL << 2;

    /// <summary>Makes pools and queues and starts the port. Throws <see cref="DpdkException"/>.</summary>
    public void Start(DpdkOptions options)
    {
        Mtu = ChooseMtu(options);
        int[] before = SharesBuffers ? SocketsOf(AddressFamilyXdp, 0) : [];
        Queues = Math.Min(options.Queues, QueuesMax);
        // The kernel spreads flows over all of the device's sockets, whether they are read or not.
        if (DriverName == "net_af_packet" && Queues < QueuesMax)
            throw new DpdkException(
                $"port {Name} has qpairs={QueuesMax}, but only {Queues} would be read, so packets would be lost. "
                    + $"Set qpairs={Queues}."
            );
        (_receiveGates, _sendGates) = (NewGates(), NewGates());
        NativePortSetup setup = SetupFor(options);
        int error = NativeMethods.rum_dpdk_adjust(Id, &setup);
        _pools ??= new DpdkPools(this, setup);
        if (error < 0 || (error = ConfigureWithAnyKey(ref setup)) < 0)
            throw new DpdkException(
                $"cannot start port {Name} ({DriverName}): {DpdkLibrary.Words(error)}. "
                    + DpdkMessages.Explain(EalArguments.DeviceAdvice(Device.Length > 0 ? Device : Name))
            );
        if (!_pools.HasSpare)
        {
            Stop();
            throw new DpdkException(
                $"port {Name} cannot receive: its driver {DriverName} has taken all buffers. Try -- --mtu 1500."
            );
        }
        _setup = setup;
        // A vhost port has interrupts only once it has a peer.
        Interrupts = setup.Interrupts != 0 && (InMemory || CanInterrupt());
        KernelSockets = DriverName switch
        {
            "net_af_packet" => SocketsOf(AddressFamilyPacket, Info.InterfaceIndex),
            "net_af_xdp" => [.. SocketsOf(AddressFamilyXdp, 0).Except(before)],
            _ => [],
        };
        int slots = int.TryParse(EalArguments.DeviceSetting(Device, "framecnt"), out int said) ? said : 512;
        if (DriverName == "net_af_packet")
            _rings = [.. KernelSockets.Select(socket => new PacketRing(socket, FrameSize, slots))];
    }

    /// <summary>The slot size of a packet socket's ring: what exceeds it is lost silently.</summary>
    internal int FrameSize => int.TryParse(EalArguments.DeviceSetting(Device, "framesz"), out int said) ? said : 2048;

    /// <summary>The largest MTU that the port takes.</summary>
    internal int MtuMost
    {
        get
        {
            int most = JumboMtu;
            if (Info.KernelMtu > 0)
                most = Math.Min(JumboMtu, (int)Info.KernelMtu);
            // Some drivers report only the longest frame.
            else if (IsHardware)
                most = (int)
                    Math.Min(
                        Math.Min(JumboMtu, Info.MtuMax),
                        Math.Max(PlainMtu, (long)Info.FrameMax - FrameOverheadMax)
                    );
            // A slot holds the kernel's own header too (tpacket2_hdr and the address, rounded: 66 bytes and padding).
            if (DriverName == "net_af_packet")
                most = Math.Min(most, FrameSize - 96 - EthernetHeader);
            // One chunk of the shared area holds a frame: 4 KiB without the headroom that the driver and the kernel
            // keep.
            return SharesBuffers ? Math.Min(most, 3000) : most;
        }
    }

    private NativePortSetup SetupFor(DpdkOptions options)
    {
        uint address = 0;
        bool encapsulated = options.Address is not null && DpdkPeer.Number(options.Address, out address);
        // Scatter makes bnxt take five times the buffers, and with multi-segment sends Intel's drivers leave their
        // fastest code.
        ulong wanted =
            (IsHardware ? 0 : Scatter)
            | (encapsulated ? Ipv4Checksum | UdpChecksum : 0)
            | (IsHardware && options.Vlan != 0 ? VlanFilter : 0);
        return new NativePortSetup
        {
            Queues = (ushort)Queues,
            ReceiveDescriptors = Descriptors,
            SendDescriptors = Descriptors,
            // The socket-backed drivers report a limit that they don't have, and would refuse the real one.
            Mtu = (ushort)(IsHardware ? Mtu : 0),
            ReceiveOffloads = Info.ReceiveOffloads & wanted,
            SendOffloads = IsHardware ? 0 : Info.SendOffloads & MultiSegments,
            Interrupts = (byte)(options.Wait == DpdkWait.Adaptive && !KernelBacked ? 1 : 0),
            // These share the NIC with the kernel, and would otherwise take all its unicast traffic.
            Isolated = (byte)(IsBifurcated ? 1 : 0),
            Vlan = (ushort)options.Vlan,
            EtherType = options.EtherType,
            UdpPort = (ushort)options.UdpPort,
            FlowPorts = EthernetFraming.FlowPorts,
            FlowMask = EthernetFraming.FlowMask,
            Address = address,
            RssKeyBit =
                encapsulated && Info.HashesUdpPorts != 0 && Queues == options.Engines ? FlowSteering.KeyBit(Queues) : 0,
        };
    }

    // Some drivers take no key for RSS.
    private int ConfigureWithAnyKey(ref NativePortSetup setup)
    {
        NativePortSetup plain = setup with { RssKeyBit = 0 };
        if (setup.RssKeyBit != 0 && Configure(ref setup) == 0)
            return 0;
        setup = plain;
        return Configure(ref setup);
    }

    /// <summary>Starts the port; if it refuses, then without interrupts, and then with scatter.</summary>
    private int Configure(ref NativePortSetup setup)
    {
        int error = 0;
        NativePortSetup best = setup;
        foreach (ulong scatter in (ReadOnlySpan<ulong>)[0, Info.ReceiveOffloads & Scatter])
        {
            for (int interrupts = best.Interrupts; interrupts >= 0; interrupts--)
            {
                NativePortSetup tried = setup = best with
                {
                    Interrupts = (byte)interrupts,
                    ReceiveOffloads = best.ReceiveOffloads | scatter,
                };
                if ((error = NativeMethods.rum_dpdk_configure(Id, &tried, _pools!.Receive)) >= 0)
                    return 0;
            }
        }
        return error;
    }

    // Some drivers accept the request for interrupts and then have none, for example under uio_pci_generic.
    private bool CanInterrupt() =>
        Enumerable
            .Range(0, Queues)
            .All(queue =>
                NativeMethods.rum_dpdk_interrupt_descriptor(Id, (ushort)queue) >= 0
                && NativeMethods.rum_dpdk_interrupt_enable(Id, (ushort)queue) == 0
                && NativeMethods.rum_dpdk_interrupt_disable(Id, (ushort)queue) == 0
            );

    private int ChooseMtu(DpdkOptions options)
    {
        if (options.Mtu == 0)
            return MtuMost;
        if (options.Mtu <= MtuMost)
            return options.Mtu;
        throw new DpdkException(
            $"port {Name} supports frames of {MtuMost} bytes, not --mtu {options.Mtu}."
                + (
                    DriverName == "net_af_packet"
                        ? " Give its device framesz=16384,blocksz=65536 and the interface the MTU: "
                            + $"ip link set {EalArguments.DeviceSetting(Device, "iface")} mtu {options.Mtu}."
                        : ""
                )
        );
    }

    private static int[] SocketsOf(int family, uint interfaceIndex)
    {
        var found = new List<int>();
        for (
            int fd = NativeMethods.rum_dpdk_socket(family, interfaceIndex, 0);
            fd >= 0;
            fd = NativeMethods.rum_dpdk_socket(family, interfaceIndex, fd + 1)
        )
            found.Add(fd);
        return [.. found];
    }
}
