using System.Net;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// Frames as UDP datagrams over one non-blocking socket, IPv4 or IPv6 (an IPv6 wildcard socket serves both). Bursts use
/// segmentation and receive offload where the kernel has them. This file is the set-up.
/// </summary>
internal sealed unsafe partial class UdpDriver : IDriver
{
    /// <summary>Frames per system call; longer bursts take several.</summary>
    public const int BurstMax = 64;

    internal const string Name = "udp";

    // Holds the longest message. Not a power of two, or all headers would share a few cache sets. A buffer takes memory
    // only as far as it has been filled.
    private const int BufferBytes = 65_536 + FrameHeader.Size;

    private readonly FileDescriptor _socket;
    private readonly UdpRoutes _routes;
    private readonly UdpSources? _sources; // null unless it listens on all addresses
    private readonly MemoryMapping _memory;
    private readonly mmsghdr* _txMessages;
    private readonly TxParts* _txParts;
    private readonly iovec* _txVectors;
    private readonly mmsghdr* _rxMessages;
    private readonly RxParts* _rxParts;
    private readonly UdpDriverOptions _options;
    private readonly int _fd;
    private readonly bool _ipv6;
    private readonly int _maxPayload;
    private readonly bool _said; // by whoever opened it, not by the path

    private UdpDriver(
        IPEndPoint local,
        int maxPayload,
        UdpDriverOptions options,
        bool listens = true,
        bool sharesPort = false
    )
    {
        _options = options;
        _ipv6 = UdpPeer.FamilyOf(local.Address) == Sockets.AF_INET6;
        _maxPayload = maxPayload;
        _said = options.MaxPayload != 0;
        Traits = new DriverTraits(
            Name,
            maxPayload,
            Checksummed: true,
            Reliable: false,
            SendCostsSystemCall: true,
            UsesLanding: false
        )
        {
            CarriesPieces = true,
        };
        _socket = new FileDescriptor(
            Sockets.socket(
                UdpPeer.FamilyOf(local.Address),
                Sockets.SOCK_DGRAM | Sockets.SOCK_NONBLOCK | Sockets.SOCK_CLOEXEC,
                0
            ),
            nameof(Sockets.socket)
        );
        _fd = _socket.Value;
        try
        {
            if (_ipv6)
                Sockets.TrySetOption(_fd, Sockets.IPPROTO_IPV6, Sockets.IPV6_V6ONLY, 0);
            if (sharesPort)
                Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, SocketFilter.SO_REUSEPORT, 1);
            ReceiveBufferBytes = Enlarge(Sockets.SO_RCVBUFFORCE, Sockets.SO_RCVBUF, options.ReceiveBufferBytes);
            SendBufferBytes = Enlarge(Sockets.SO_SNDBUFFORCE, Sockets.SO_SNDBUF, options.SendBufferBytes);
            byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
            uint length = UdpPeer.WriteSocketAddress(UdpPeer.From(local), _ipv6, name);
            ErrnoException.Check(Sockets.bind(_fd, name, length), nameof(Sockets.bind), local.ToString());
            length = UdpPeer.SocketAddressMax;
            ErrnoException.Check(Sockets.getsockname(_fd, name, &length), nameof(Sockets.getsockname));
            LocalEndPoint = UdpPeer.ToEndPoint(UdpPeer.ReadSocketAddress(name));
            _routes = new UdpRoutes(maxPayload, options.Offload && UdpOffload.CanSegment(_fd));
            // If the kernel refuses, each message is one datagram.
            Sockets.TrySetOption(_fd, UdpOffload.SOL_UDP, UdpOffload.UDP_GRO, options.Offload ? 1 : 0);
            if (
                listens
                && local.Address.Equals(_ipv6 ? IPAddress.IPv6Any : IPAddress.Any)
                && PacketInfo.TryEnable(_fd, _ipv6)
            )
                _sources = new UdpSources();
            _memory = MemoryMapping.Anonymous(
                BurstMax
                    * (BufferBytes + (2 * sizeof(mmsghdr)) + sizeof(RxParts) + sizeof(TxParts) + (2 * sizeof(iovec)))
            );
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
        _ = Mappings.madvise(_memory.Pointer, (nuint)_memory.Length, Mappings.MADV_NOHUGEPAGE);
        _rxMessages = (mmsghdr*)(_memory.Pointer + (BurstMax * BufferBytes));
        _rxParts = (RxParts*)(_rxMessages + BurstMax);
        _txMessages = (mmsghdr*)(_rxParts + BurstMax);
        _txParts = (TxParts*)(_txMessages + BurstMax);
        _txVectors = (iovec*)(_txParts + BurstMax);
        for (int i = 0; i < BurstMax; i++)
        {
            _rxParts[i].Buffer = new iovec { iov_base = _memory.Pointer + (i * BufferBytes), iov_len = BufferBytes };
            ResetRx(i);
        }
    }

    /// <inheritdoc/>
    public DriverTraits Traits { get; }

    /// <inheritdoc/>
    public DriverCounters Counters => _counters;

    /// <inheritdoc/>
    public int WaitDescriptor => _control?.WaitDescriptor ?? _fd;

    /// <summary>Messages that held several frames.</summary>
    internal long SegmentedMessages { get; private set; }

    /// <summary>Where the socket is bound, with the port that the kernel chose if 0 was asked for.</summary>
    public IPEndPoint LocalEndPoint { get; }

    /// <summary>
    /// Bytes of receive buffer granted (the kernel counts its own bookkeeping in, so twice what it calls the limit).
    /// </summary>
    public int ReceiveBufferBytes { get; }

    /// <summary>Bytes of send buffer granted.</summary>
    public int SendBufferBytes { get; }

    /// <summary>
    /// Opens a socket at a local end point (port 0: any). Throws <see cref="ErrnoException"/> naming the call and the
    /// address.
    /// </summary>
    public static UdpDriver Bind(IPEndPoint local, UdpDriverOptions? options = null)
    {
        options ??= new UdpDriverOptions();
        int payload = CheckPayload(
            options.MaxPayload == 0
                ? Math.Min(UdpPath.MaxPayloadAllowed, UdpPath.MaxPayloadFrom(local.Address))
                : options.MaxPayload
        );
        return CacheLines.Apart(() => new UdpDriver(local, payload, options));
    }

    /// <summary>
    /// Opens a client's socket on any port, for frames towards <paramref name="peers"/>: IPv6 if one of them is, the
    /// payload by the narrowest of their routes.
    /// </summary>
    public static UdpDriver Toward(IReadOnlyList<IPEndPoint> peers, UdpDriverOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(peers.Count, nameof(peers));
        options ??= new UdpDriverOptions();
        (bool ipv6, int payload) = Needed(peers);
        var local = new IPEndPoint(ipv6 ? IPAddress.IPv6Any : IPAddress.Any, 0);
        return new UdpDriver(
            local,
            CheckPayload(options.MaxPayload == 0 ? payload : options.MaxPayload),
            options,
            listens: false
        );
    }

    /// <summary>
    /// Whether this socket does for all of these peers too: it reaches their family, and its frames are none too long
    /// for the narrowest of their routes as it is now.
    /// </summary>
    public bool Suits(IReadOnlyList<IPEndPoint> peers)
    {
        (bool ipv6, int payload) = Needed(peers);
        return (_ipv6 || !ipv6) && (_said || _maxPayload <= payload);
    }

    /// <inheritdoc/>
    /// <remarks>The socket's readiness is a level, so nothing can be missed between this and the wait.</remarks>
    public bool PrepareWait() => !HasFrames;

    /// <inheritdoc/>
    public void FinishWait() => _control?.Woken();

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_socket.IsClosed)
            return;
        _socket.Dispose();
        _control?.Dispose();
        _memory.Dispose();
    }

    private static (bool Ipv6, int Payload) Needed(IReadOnlyList<IPEndPoint> peers)
    {
        bool ipv6 = false;
        int payload = UdpPath.MaxPayloadAllowed;
        foreach (IPEndPoint peer in peers)
        {
            ipv6 |= UdpPeer.FamilyOf(peer.Address) == Sockets.AF_INET6;
            payload = Math.Min(payload, UdpPath.MaxPayloadToward(peer));
        }
        return (ipv6, payload);
    }

    private static int CheckPayload(int maxPayload)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(
            maxPayload,
            UdpDriverOptions.MaxPayloadMin,
            nameof(UdpDriverOptions.MaxPayload)
        );
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            maxPayload,
            UdpDriverOptions.MaxPayloadMax,
            nameof(UdpDriverOptions.MaxPayload)
        );
        return maxPayload;
    }

    /// <summary>Beyond the system's limit if privileged, up to it if not.</summary>
    private int Enlarge(int force, int ordinary, int bytes)
    {
        if (!Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, force, bytes))
            Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, ordinary, bytes);
        return Sockets.GetOption(_fd, Sockets.SOL_SOCKET, ordinary);
    }
}
