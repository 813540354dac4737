using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <content>Sends bursts with <c>sendmmsg</c>, and receives them with <c>recvmmsg</c>.</content>
internal sealed unsafe partial class UdpDriver
{
    // What one message may carry with either version of IP. The kernel also allows at most 64 segments.
    private const int MessageBytesMax = 65_535 - 40 - 8;

    // How often a message is tried when the socket reports the error of an earlier one instead of sending.
    private const int TriesMax = 3;

    // Whatever the local MTU: the peer's may be larger.
    private const int DatagramBytesMax = FrameHeader.Size + UdpDriverOptions.MaxPayloadMax;

    // After a long message, so many reads take only a few. The buffers then stay in the CPU's cache, and most of them
    // never take memory.
    private const int LongMessageBytes = 16 << 10,
        LongMessagesMax = 2,
        ReadsAfterLong = 64;

    // Ancillary data: the size of a segment, padded, and the local address.
    private const int SegmentSpace = 24,
        ControlBytes = SegmentSpace + PacketInfo.SpaceMax;

    private DriverCounters _counters;
    private int _rxLong;
    private bool _held;

    // Messages from _rxNext to _rxCount are not handed out yet, the first of them from _rxOffset on.
    private int _rxCount,
        _rxNext,
        _rxOffset;

    /// <summary>Whether received frames wait here, which the socket's readiness does not show.</summary>
    private bool HasFrames => _rxNext < _rxCount;

    /// <inheritdoc/>
    public int MaxPayloadTo(PeerAddress peer) =>
        _said ? _maxPayload : Math.Min(_routes.MaxPayload(peer), UdpPath.MaxPayloadAllowed);

    /// <inheritdoc/>
    /// <remarks>
    /// Consecutive frames of one length to one peer form a single message, which the kernel or the NIC splits into
    /// their datagrams (UDP_SEGMENT). A frame that the kernel refuses for a reason of its own (no route, port
    /// unreachable, wrong family) is lost like one on the wire.
    /// </remarks>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int taken = 0;
        for (bool blocked = false; taken < frames.Length && !blocked; )
            taken += SendBurst(frames.Slice(taken, Math.Min(frames.Length - taken, BurstMax)), out blocked);
        foreach (ref readonly TxFrame frame in frames[..taken])
            _counters.BytesSent += FrameHeader.Size + frame.PayloadLength;
        _counters.FramesSent += taken;
        if (taken < frames.Length)
            _counters.SendBackPressure++;
        return taken;
    }

    /// <summary>Returns how many frames are done with: not all if the rest must be grouped anew.</summary>
    private int SendBurst(ReadOnlySpan<TxFrame> frames, out bool blocked)
    {
        int count = Group(frames),
            taken = 0,
            tries = 0;
        blocked = false;
        for (int next = 0; next < count; )
        {
            int sent = Sockets.sendmmsg(
                _fd,
                _txMessages + next,
                (uint)(count - next),
                Sockets.MSG_DONTWAIT | Sockets.MSG_NOSIGNAL
            );
            if (sent > 0)
            {
                for (tries = 0; sent > 0; sent--, taken += _txParts[next++].Frames)
                    SegmentedMessages += _txParts[next].Frames > 1 ? 1 : 0;
                continue;
            }
            int errno = Marshal.GetLastPInvokeError();
            blocked = errno is Errno.EAGAIN or Errno.ENOBUFS or Errno.ENOMEM;
            if (blocked)
                break;
            bool isOfEarlier = errno is Errno.ECONNREFUSED or Errno.EHOSTUNREACH or Errno.ENETUNREACH;
            if (errno == Errno.EINTR || (isOfEarlier && ++tries < TriesMax))
                continue;
            // EIO: the device computes no checksums, or IPsec applies. EINVAL, EMSGSIZE: the MTU has fallen.
            if (_txParts[next].Frames > 1 && !isOfEarlier)
            {
                _routes.StopSegmenting(frames[taken].Peer);
                break;
            }
            // The address may have been removed from this host.
            if (_sources is not null && _sources.Of(frames[taken].Peer) != 0)
            {
                _sources.Set(frames[taken].Peer, 0);
                break;
            }
            taken += _txParts[next++].Frames;
            tries = 0;
        }
        return taken;
    }

    /// <summary>Fills in the messages for these frames, and returns their number.</summary>
    private int Group(ReadOnlySpan<TxFrame> frames)
    {
        iovec* vector = _txVectors;
        int count = 0;
        for (int first = 0; first < frames.Length; first += _txParts[count++].Frames)
        {
            TxParts* parts = _txParts + count;
            parts->Frames = RunLength(frames[first..]);
            ref msghdr message = ref _txMessages[count].msg_hdr;
            message = new msghdr
            {
                msg_name = parts->Name,
                // A length of 0 (a peer of the other family) makes the kernel refuse the message.
                msg_namelen = UdpPeer.WriteSocketAddress(frames[first].Peer, _ipv6, parts->Name),
                msg_iov = vector,
            };
            foreach (ref readonly TxFrame frame in frames.Slice(first, parts->Frames))
            {
                Append(ref message, frame.Header, FrameHeader.Size);
                Append(ref message, frame.Payload, frame.PayloadLength);
            }
            vector += message.msg_iovlen;
            message.msg_control = parts->Control;
            if (parts->Frames > 1)
                AddSegmentSize(ref message, FrameHeader.Size + frames[first].PayloadLength);
            if (_sources?.Of(frames[first].Peer) is { } source && source != 0)
            {
                var control = (cmsghdr*)(parts->Control + message.msg_controllen);
                message.msg_controllen += PacketInfo.Write(control, source, _ipv6);
            }
        }
        return count;
    }

    private static void AddSegmentSize(ref msghdr message, int bytes)
    {
        var control = (cmsghdr*)message.msg_control;
        *control = new cmsghdr
        {
            cmsg_len = (nuint)(sizeof(cmsghdr) + sizeof(ushort)),
            cmsg_level = UdpOffload.SOL_UDP,
            cmsg_type = UdpOffload.UDP_SEGMENT,
        };
        *(ushort*)(control + 1) = (ushort)bytes;
        message.msg_controllen = SegmentSpace;
    }

    // Control messages are rare, and must arrive even where the offload is faulty.
    private static bool GoesSingly(in TxFrame frame)
    {
        var header = (FrameHeader*)frame.Header;
        return (
                (header->Flags & FrameFlags.Unsegmented) != 0
                || header->Type is FrameType.Control or FrameType.ControlAnswer or FrameType.Sign
            )
            && header->Magic == FrameHeader.MagicValue;
    }

    /// <summary>How many frames of the front can form one message.</summary>
    private int RunLength(ReadOnlySpan<TxFrame> frames)
    {
        ref readonly TxFrame first = ref frames[0];
        Invariant.Check((uint)first.PayloadLength <= UdpDriverOptions.MaxPayloadMax);
        int run = 1,
            bytes = FrameHeader.Size + first.PayloadLength;
        while (
            run < frames.Length
            && (run + 1) * bytes <= MessageBytesMax
            && frames[run].PayloadLength == first.PayloadLength
            && frames[run].Peer == first.Peer
            && !GoesSingly(frames[run])
        )
            run++;
        return run > 1 && !GoesSingly(first) && _routes.Segments(first.Peer) ? run : 1;
    }

    // Encrypted frames are adjacent in memory, and the kernel copies one long range faster than many short ones.
    private static void Append(ref msghdr message, byte* start, int bytes)
    {
        if (bytes == 0)
            return;
        iovec* next = message.msg_iov + message.msg_iovlen;
        if (message.msg_iovlen > 0 && (byte*)next[-1].iov_base + next[-1].iov_len == start)
        {
            next[-1].iov_len += (nuint)bytes;
            return;
        }
        *next = new iovec { iov_base = start, iov_len = (nuint)bytes };
        message.msg_iovlen++;
    }

    /// <inheritdoc/>
    /// <remarks>
    /// One message may hold many datagrams of one peer (UDP_GRO), so a system call can bring more frames than the
    /// caller takes. The rest is handed out before the socket is read again.
    /// </remarks>
    public int Receive(Span<RxFrame> frames)
    {
        Invariant.Check(!_held);
        if (!HasFrames && _control is not null && _control.TakeTurn(MonotonicClock.NowNs))
            ReadSocket(_control.Socket._fd, Math.Min(frames.Length, BurstMax));
        if (!HasFrames)
            ReadSocket(_fd, Math.Min(frames.Length, _rxLong > 0 ? LongMessagesMax : BurstMax));
        if (!HasFrames && _control is not null && _control.TakeWakeUp())
            ReadSocket(_control.Socket._fd, Math.Min(frames.Length, BurstMax));
        int kept = 0;
        while (HasFrames && kept < frames.Length)
            kept += Split(frames[kept..]);
        _counters.FramesReceived += kept;
        _held = kept > 0;
        return kept;
    }

    /// <inheritdoc/>
    public void Release() => _held = false;

    private void ReadSocket(int socket, int most)
    {
        for (int i = 0; i < _rxCount; i++)
            ResetRx(i);
        // An error means nothing there, a signal, or an ICMP report of a lost frame.
        _rxCount = Math.Max(Sockets.recvmmsg(socket, _rxMessages, (uint)most, Sockets.MSG_DONTWAIT, null), 0);
        _rxNext = 0;
        _rxLong -= _rxLong > 0 && _rxCount > 0 ? 1 : 0;
        for (int i = 0; i < _rxCount; i++)
            if (_rxMessages[i].msg_len > LongMessageBytes)
                _rxLong = ReadsAfterLong;
    }

    /// <summary>Hands out datagrams of the next message, and returns how many.</summary>
    private int Split(Span<RxFrame> frames)
    {
        RxParts* parts = _rxParts + _rxNext;
        int length = (int)_rxMessages[_rxNext].msg_len,
            kept = 0;
        PeerAddress peer = UdpPeer.ReadSocketAddress(parts->Name);
        int each = ReadControl(_rxMessages[_rxNext].msg_hdr, peer) is > 0 and int segment ? segment : length;
        do
        {
            byte* start = (byte*)parts->Buffer.iov_base + _rxOffset;
            int bytes = Math.Min(each, length - _rxOffset);
            _rxOffset += bytes;
            if (bytes is < FrameHeader.Size or > DatagramBytesMax)
            {
                _counters.FramesDropped++;
                continue;
            }
            ref RxFrame frame = ref frames[kept++];
            frame.Peer = peer;
            frame.Header = start;
            frame.PayloadLength = bytes - FrameHeader.Size;
            frame.Payload = bytes == FrameHeader.Size ? null : start + FrameHeader.Size;
            _counters.BytesReceived += bytes;
        } while (_rxOffset < length && kept < frames.Length);
        if (_rxOffset == length)
            (_rxNext, _rxOffset) = (_rxNext + 1, 0);
        return kept;
    }

    /// <summary>Notes a message's local address. Returns the size of its datagrams, or 0 if it is only one.</summary>
    private int ReadControl(in msghdr message, in PeerAddress peer)
    {
        int segmentBytes = 0;
        for (nuint offset = 0; offset < message.msg_controllen; )
        {
            var control = (cmsghdr*)((byte*)message.msg_control + offset);
            if (*control is { cmsg_level: UdpOffload.SOL_UDP, cmsg_type: UdpOffload.UDP_GRO })
                segmentBytes = *(int*)(control + 1);
            else
                _sources?.Set(peer, PacketInfo.Read(control));
            offset += Math.Max((control->cmsg_len + 7) & ~(nuint)7, (nuint)sizeof(cmsghdr));
        }
        return segmentBytes;
    }

    private void ResetRx(int index)
    {
        RxParts* parts = _rxParts + index;
        _rxMessages[index].msg_hdr = new msghdr
        {
            msg_name = parts->Name,
            msg_namelen = UdpPeer.SocketAddressMax,
            msg_iov = &parts->Buffer,
            msg_iovlen = 1,
            msg_control = parts->Control,
            msg_controllen = ControlBytes,
        };
    }

    private struct TxParts
    {
        public fixed byte Control[ControlBytes];
        public int Frames;
        public fixed byte Name[UdpPeer.SocketAddressMax];
    }

    private struct RxParts
    {
        public iovec Buffer;
        public fixed byte Control[ControlBytes];
        public fixed byte Name[UdpPeer.SocketAddressMax];
    }
}
