using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// Receives bursts with <c>recvmmsg</c>. One message may hold many datagrams of one peer (UDP_GRO), so a system call
/// can bring more frames than the caller takes: the rest is handed out before the socket is read again.
/// </summary>
internal sealed unsafe class UdpReceiver : IDisposable
{
    private const int BurstMax = UdpDriver.BurstMax;

    // Whatever the local MTU: the peer's may be larger.
    private const int DatagramBytesMax = FrameHeader.Size + UdpDriverOptions.MaxPayloadMax;

    // Holds the longest message. Not a power of two, or all headers would share a few cache sets. A buffer takes memory
    // only as far as it has been filled.
    private const int BufferBytes = 65_536 + FrameHeader.Size;

    private readonly MemoryMapping _memory = MemoryMapping.Anonymous(
        BurstMax * (sizeof(mmsghdr) + sizeof(MessageParts) + BufferBytes)
    );
    private readonly mmsghdr* _messages;
    private readonly MessageParts* _parts;
    private readonly int _socket;

    // Messages from _next to _count are not handed out yet, the first of them from _offset on.
    private int _count,
        _next,
        _offset;

    public UdpReceiver(int socket)
    {
        _socket = socket;
        // If the kernel refuses, each message is one datagram.
        Sockets.TrySetOption(socket, UdpOffload.SOL_UDP, UdpOffload.UDP_GRO, 1);
        _ = Mappings.madvise(_memory.Pointer, (nuint)_memory.Length, Mappings.MADV_NOHUGEPAGE);
        byte* buffers = _memory.Pointer;
        _messages = (mmsghdr*)(buffers + (BurstMax * BufferBytes));
        _parts = (MessageParts*)(_messages + BurstMax);
        for (int i = 0; i < BurstMax; i++)
        {
            _parts[i].Buffer = new iovec { iov_base = buffers + (i * BufferBytes), iov_len = BufferBytes };
            Reset(i);
        }
    }

    /// <summary>Whether frames wait here, of which the socket's readiness says nothing.</summary>
    public bool HasFrames => _next < _count;

    /// <summary>As <see cref="IDriver.Receive"/>. The frames stay valid until the next call.</summary>
    public int Receive(Span<RxFrame> frames, ref DriverCounters counters)
    {
        if (!HasFrames)
            ReadSocket(Math.Min(frames.Length, BurstMax));
        int kept = 0;
        while (HasFrames && kept < frames.Length)
            kept += Split(frames[kept..], ref counters);
        counters.FramesReceived += kept;
        return kept;
    }

    public void Dispose() => _memory.Dispose();

    private void ReadSocket(int most)
    {
        for (int i = 0; i < _count; i++)
            Reset(i);
        // An error means nothing there, a signal, or an ICMP report of a lost frame.
        _count = Math.Max(Sockets.recvmmsg(_socket, _messages, (uint)most, Sockets.MSG_DONTWAIT, null), 0);
        _next = 0;
    }

    /// <summary>Hands out datagrams of the next message, and returns how many.</summary>
    private int Split(Span<RxFrame> frames, ref DriverCounters counters)
    {
        MessageParts* parts = _parts + _next;
        int length = (int)_messages[_next].msg_len,
            kept = 0;
        bool coalesced =
            _messages[_next].msg_hdr.msg_controllen > 0
            && parts->Control is { cmsg_level: UdpOffload.SOL_UDP, cmsg_type: UdpOffload.UDP_GRO }
            && parts->SegmentBytes > 0;
        int each = coalesced ? parts->SegmentBytes : length;
        PeerAddress peer = UdpPeer.ReadSocketAddress(parts->Name);
        do
        {
            byte* start = (byte*)parts->Buffer.iov_base + _offset;
            int bytes = Math.Min(each, length - _offset);
            _offset += bytes;
            if (bytes is < FrameHeader.Size or > DatagramBytesMax)
            {
                counters.FramesDropped++;
                continue;
            }
            ref RxFrame frame = ref frames[kept++];
            frame.Peer = peer;
            frame.Header = start;
            frame.PayloadLength = bytes - FrameHeader.Size;
            frame.Payload = bytes == FrameHeader.Size ? null : start + FrameHeader.Size;
            counters.BytesReceived += bytes;
        } while (_offset < length && kept < frames.Length);
        if (_offset == length)
            (_next, _offset) = (_next + 1, 0);
        return kept;
    }

    private void Reset(int index)
    {
        MessageParts* parts = _parts + index;
        _messages[index].msg_hdr = new msghdr
        {
            msg_name = parts->Name,
            msg_namelen = UdpPeer.SocketAddressMax,
            msg_iov = &parts->Buffer,
            msg_iovlen = 1,
            msg_control = &parts->Control,
            msg_controllen = (nuint)(sizeof(cmsghdr) + sizeof(int)),
        };
    }

    // SegmentBytes is the data of Control, so it must follow it. The kernel writes to the fields.
#pragma warning disable CS0649
    private struct MessageParts
    {
        public iovec Buffer;
        public cmsghdr Control;
        public int SegmentBytes;
        public fixed byte Name[UdpPeer.SocketAddressMax];
    }
#pragma warning restore CS0649
}
