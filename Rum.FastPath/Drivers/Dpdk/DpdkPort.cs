namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// An Ethernet port of DPDK: what it is, and its queues once <see cref="Start"/> has made them. Started again after a
/// stop as often as wanted. <see cref="DpdkDriver"/> is the data path.
/// </summary>
internal sealed unsafe partial class DpdkPort
{
    /// <summary>The most ports of a process.</summary>
    public const int PortsMax = 32;

    /// <summary>Bytes of an Ethernet header.</summary>
    internal const int EthernetHeader = 14;

    /// <summary>Bytes of an IPv4 and a UDP header.</summary>
    internal const int IpUdpHeaders = 28;

    private static readonly System.Collections.Concurrent.ConcurrentDictionary<ushort, DpdkPort> Known = new();

    // Drivers do not expect two threads to ask for the link at once.
    private readonly Lock _linkGate = new();
    private readonly List<ulong> _accepted = [];
    private NativePortCounters _counters;
    private DpdkPools? _pools;
    private PacketRing[] _rings = [];

    private DpdkPort(ushort id, in NativePortInfo info, string device)
    {
        Id = id;
        Device = device;
        fixed (NativePortInfo* pinned = &info)
        {
            Name = DpdkLibrary.Text(pinned->Name);
            DriverName = DpdkLibrary.Text(pinned->Driver);
            Mac = MacAddress.Read(pinned->Mac);
        }
        Info = info;
    }

    /// <summary>DPDK's number of the port.</summary>
    public ushort Id { get; }

    /// <summary>The device's name, "net_vhost0" or "0000:3b:00.0".</summary>
    public string Name { get; }

    /// <summary>The arguments that it was made with where it is a virtual device, else empty.</summary>
    public string Device { get; }

    /// <summary>The poll-mode driver's name, "net_vhost".</summary>
    public string DriverName { get; }

    /// <summary>Its MAC address.</summary>
    public ulong Mac { get; }

    /// <summary>The NUMA node, -1 where there is none.</summary>
    public int Socket => Info.Socket;

    internal NativePortInfo Info { get; }

    /// <summary>Whether its frames go through the kernel, so that a burst is a system call.</summary>
    public bool KernelBacked => DriverName is "net_af_packet" or "net_af_xdp" or "net_tap" or "net_pcap";

    /// <summary>Whether its frames never leave this machine's memory.</summary>
    public bool InMemory => DriverName is "net_vhost" or "net_virtio_user" or "net_memif" or "net_ring";

    /// <summary>Whether its link is a process that can hang up for good: then the device must be made anew.</summary>
    internal bool PointToPoint => DriverName is "net_virtio_user" or "net_memif";

    /// <summary>
    /// Whether a send copies out of the page before it returns, so that the page may be sent from its place. Other
    /// ports keep the buffer until the card is done (or need it in memory that they know): they get a copy.
    /// </summary>
    public bool SendsFromPlace =>
        DriverName == "net_af_packet"
        || (DriverName == "net_vhost" && EalArguments.DeviceSetting(Device, "dmas") is null);

    /// <summary>Whether the kernel reads and writes its buffers in place.</summary>
    internal bool SharesBuffers => DriverName == "net_af_xdp";

    /// <summary>Whether it shares its NIC with a kernel interface.</summary>
    internal bool IsBifurcated => DriverName.Contains("mlx", StringComparison.Ordinal);

    internal int QueuesMax => (int)Math.Max(1, Math.Min(Info.ReceiveQueuesMax, Info.SendQueuesMax));

    /// <summary>Whether it is a NIC.</summary>
    private bool IsHardware => !KernelBacked && !InMemory;

    /// <summary>Bytes of a frame behind its Ethernet header, after <see cref="Start"/>.</summary>
    public int Mtu { get; private set; }

    /// <summary>Queues in use, after <see cref="Start"/>.</summary>
    public int Queues { get; private set; }

    /// <summary>Whether a queue can wake its poller by interrupt, after <see cref="Start"/>.</summary>
    public bool Interrupts { get; private set; }

    /// <summary>Whether the link is up.</summary>
    public bool LinkUp
    {
        get
        {
            if (KernelSockets is [var socket, ..] && Info.InterfaceIndex != 0)
                return NativeMethods.rum_dpdk_kernel_link(socket, Info.InterfaceIndex) > 0;
            lock (_linkGate)
                return !_resetting && NativeMethods.rum_dpdk_link(Id) > 0;
        }
    }

    internal string LinkDownMessage =>
        NativeMethods.rum_dpdk_is_removed(Id) != 0
            ? $"DPDK port {Name} has failed or was removed. See dmesg, and restart this process when it is back"
        : _resetting ? $"DPDK port {Name} is being reset. Check that its physical function is up"
        : $"the link of DPDK port {Name} is down. Check its cable and switch port";

    /// <summary>The sockets behind a kernel-backed port: by queue, readable when frames are there.</summary>
    internal IReadOnlyList<int> KernelSockets { get; private set; } = [];

    internal void* SendPool => _pools!.Send;

    internal void* ChainPool => _pools!.Chain;

    /// <summary>Looks at a port. The kernel's MTU is read in the calling thread's network namespace.</summary>
    public static DpdkPort Look(ushort id)
    {
        // A port that was in use before has its pools still.
        if (Known.TryGetValue(id, out DpdkPort? known))
            return known;
        NativePortInfo info;
        int error = NativeMethods.rum_dpdk_port_info(id, &info);
        if (error < 0)
            throw new DpdkException($"cannot query port {id}: {DpdkLibrary.Words(error)}.");
        string name = DpdkLibrary.Text(info.Name);
        foreach (string device in EalArguments.Devices(Eal.Arguments))
            if (device == name || device.StartsWith(name + ",", StringComparison.Ordinal))
                return Known[id] = new DpdkPort(id, info, device);
        return Known[id] = new DpdkPort(id, info, "");
    }

    /// <summary>Attaches a device and looks at its port.</summary>
    public static DpdkPort Attach(string device)
    {
        ushort id = Eal.Attach(device);
        NativePortInfo info;
        int error = NativeMethods.rum_dpdk_port_info(id, &info);
        if (error < 0)
            throw new DpdkException($"cannot query the device '{device}': {DpdkLibrary.Words(error)}.");
        return Known[id] = new DpdkPort(id, info, device);
    }

    /// <summary>Lets the port receive for a MAC address until its next reset. A refusal is logged.</summary>
    internal void Accept(ulong mac)
    {
        using Lock.Scope held = _linkGate.EnterScope();
        if (_resetting || mac == Mac || _accepted.Contains(mac))
            return;
        _accepted.Add(mac);
        _ = NativeMethods.rum_dpdk_accept(Id, mac, KernelSockets is [var one, ..] ? one : -1, Info.InterfaceIndex);
    }

    /// <summary>Stops the port; none of its buffers may be held any more.</summary>
    public void Stop()
    {
        lock (_linkGate)
            NativeMethods.rum_dpdk_stop(Id);
        Interrupts = false;
        Array.ForEach(_rings, static ring => ring.Dispose());
    }

    /// <summary>Takes the device away, with its pools.</summary>
    public void Detach()
    {
        Known.TryRemove(Id, out _);
        Eal.Detach(Id);
        _pools?.Free();
        _pools = null;
    }

    /// <summary>DPDK's own counters of the port.</summary>
    public DpdkPortCounters ReadCounters()
    {
        NativePortCounters all = default;
        lock (_linkGate)
            all = _counters = _resetting || NativeMethods.rum_dpdk_counters(Id, &all) < 0 ? _counters : all;
        return new DpdkPortCounters(
            (long)all.FramesSent,
            (long)all.FramesReceived,
            (long)all.BytesSent,
            (long)all.BytesReceived,
            (long)(all.Missed + all.NoBuffer),
            (long)(all.ReceiveErrors + all.SendErrors)
        );
    }
}
