using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// Sends bursts with <c>sendmmsg</c>. Consecutive frames of one length to one peer form a single message, which the
/// kernel or the NIC splits into their datagrams (UDP_SEGMENT), so the receiver needs no support for it.
/// </summary>
internal sealed unsafe class UdpSender : IDisposable
{
    private const int BurstMax = UdpDriver.BurstMax;

    // What one message may carry with either version of IP. The kernel also allows at most 64 segments.
    private const int MessageBytesMax = 65_535 - 40 - 8;

    // How often a message is tried when the socket reports the error of an earlier one instead of sending.
    private const int TriesMax = 3;

    private readonly MemoryMapping _memory = MemoryMapping.Anonymous(
        BurstMax * (sizeof(mmsghdr) + sizeof(MessageParts) + (2 * sizeof(iovec)))
    );
    private readonly mmsghdr* _messages;
    private readonly MessageParts* _parts;
    private readonly iovec* _vectors;
    private readonly int _socket;
    private readonly bool _ipv6;
    private readonly UdpRoutes _routes;

    public UdpSender(int socket, bool ipv6, UdpRoutes routes)
    {
        (_socket, _ipv6, _routes) = (socket, ipv6, routes);
        _messages = (mmsghdr*)_memory.Pointer;
        _parts = (MessageParts*)(_messages + BurstMax);
        _vectors = (iovec*)(_parts + BurstMax);
    }

    /// <summary>Messages that held several frames.</summary>
    public long SegmentedMessages { get; private set; }

    /// <summary>
    /// As <see cref="IDriver.Send"/>. A frame that the kernel refuses for a reason of its own (no route, port
    /// unreachable, wrong family) is lost like one on the wire.
    /// </summary>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int taken = 0;
        for (bool blocked = false; taken < frames.Length && !blocked; )
            taken += SendBurst(frames.Slice(taken, Math.Min(frames.Length - taken, BurstMax)), out blocked);
        return taken;
    }

    public void Dispose() => _memory.Dispose();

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
                _socket,
                _messages + next,
                (uint)(count - next),
                Sockets.MSG_DONTWAIT | Sockets.MSG_NOSIGNAL
            );
            if (sent > 0)
            {
                for (tries = 0; sent > 0; sent--, taken += _parts[next++].Frames)
                    SegmentedMessages += _parts[next].Frames > 1 ? 1 : 0;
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
            if (_parts[next].Frames > 1 && !isOfEarlier)
            {
                _routes.StopSegmenting(frames[taken].Peer);
                break;
            }
            taken += _parts[next++].Frames;
            tries = 0;
        }
        return taken;
    }

    /// <summary>Fills in the messages for these frames, and returns their number.</summary>
    private int Group(ReadOnlySpan<TxFrame> frames)
    {
        iovec* vector = _vectors;
        int count = 0;
        for (int first = 0; first < frames.Length; first += _parts[count++].Frames)
        {
            MessageParts* parts = _parts + count;
            parts->Frames = RunLength(frames[first..]);
            ref msghdr message = ref _messages[count].msg_hdr;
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
            if (parts->Frames == 1)
                continue;
            parts->Control = new cmsghdr
            {
                cmsg_len = (nuint)(sizeof(cmsghdr) + sizeof(ushort)),
                cmsg_level = UdpOffload.SOL_UDP,
                cmsg_type = UdpOffload.UDP_SEGMENT,
            };
            parts->SegmentBytes = (ushort)(FrameHeader.Size + frames[first].PayloadLength);
            message.msg_control = &parts->Control;
            message.msg_controllen = parts->Control.cmsg_len;
        }
        return count;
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
        )
            run++;
        return run > 1 && _routes.Segments(first.Peer) ? run : 1;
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

    // SegmentBytes is the data of Control, so it must follow it.
    private struct MessageParts
    {
        public cmsghdr Control;
        public ushort SegmentBytes;
        public int Frames;
        public fixed byte Name[UdpPeer.SocketAddressMax];
    }
}
