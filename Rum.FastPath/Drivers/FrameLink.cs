using System.Numerics;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers;

/// <summary>
/// What stands between a driver and who speaks over it, one for each: the only place where frames are begun, numbered
/// and sealed before they go out, and where those that come in are opened. Everything above it sees requests and
/// answers. Frames are collected and sent in bursts; what the driver doesn't take stays in front. No allocation after
/// construction. The driver stays its owner's.
/// </summary>
internal unsafe class FrameLink : IDisposable
{
    /// <summary>As many as a mask has bits.</summary>
    public const int Capacity = 64;

    private readonly NativeRegion _memory = new(Capacity * (long)(sizeof(FrameHeader) + (2 * sizeof(TxFrame))));
    private readonly FrameHeader* _headers;
    private readonly TxFrame* _frames;
    private readonly IDriver _driver;
    private readonly bool _checksummed;
    private PacketNumbers _numbers;

    // Since when the driver has left frames unsent; 0 while it takes all.
    private long _blockedSinceNs;

    public FrameLink(IDriver driver)
    {
        _driver = driver;
        _checksummed = driver.Traits.Checksummed;
        _headers = (FrameHeader*)_memory.Start;
        _frames = (TxFrame*)(_headers + Capacity);
    }

    /// <summary>
    /// Whether each burst is sorted by peer, so that writes to several replicas leave as a few long runs. The frames to
    /// one peer keep their order.
    /// </summary>
    public bool GroupsByPeer { get; init; }

    /// <summary>Frames that were added and not sent yet.</summary>
    public int Count { get; private set; }

    public bool IsEmpty => Count == 0;

    public bool IsFull => Count == Capacity;

    public IDriver Driver => _driver;

    private int ControlPayload => Math.Min(FrameCodec.ShortPayload, _driver.Traits.MaxPayload);

    /// <summary>Payload bytes that a frame may carry in reply to this request.</summary>
    public int ReplyPayloadMax(PeerAddress peer, FrameHeader* request) =>
        FrameCodec.AnswerPayload(request, _driver.MaxPayloadTo(peer));

    /// <summary>
    /// Begins the next frame: its header as <see cref="FrameCodec.Start"/> leaves it. <see cref="Add"/> completes it.
    /// Only while there is room.
    /// </summary>
    public FrameHeader* Begin(FrameType type)
    {
        FrameHeader* header = _headers + Count;
        FrameCodec.Start(header, type);
        return header;
    }

    /// <summary>The same with the header of a frame that was opened, to pass it on.</summary>
    public FrameHeader* Begin(FrameHeader* opened)
    {
        FrameHeader* header = _headers + Count;
        *header = *opened;
        return header;
    }

    /// <summary>Adds the frame that was begun last. The payload must stay until the frame is sent.</summary>
    public void Add(PeerAddress peer, byte* payload)
    {
        FrameHeader* header = _headers + Count;
        if (peer.Engine != 0)
            ((AnyRequest*)header)->Engine = (byte)peer.Engine;
        header->PacketNumber = _numbers.Take();
        FrameCodec.Seal(header, payload, _checksummed);
        _frames[Count++] = new TxFrame
        {
            Peer = peer,
            Header = (byte*)header,
            Payload = payload,
            PayloadLength = header->Length,
        };
    }

    /// <summary>How many frames a control message takes.</summary>
    public int FragmentsFor(int length) => FrameCodec.FragmentsFor(length, ControlPayload);

    /// <summary>
    /// Adds fragments of a control message, each with this header: from <paramref name="first"/> on, while there is
    /// room, <paramref name="most"/> at most. Returns the first that wasn't added. The payload must stay until they are
    /// sent.
    /// </summary>
    public int AddMessage(PeerAddress peer, in FrameHeader like, byte* payload, int length, int first, int most)
    {
        int next = first;
        for (int end = Math.Min(FragmentsFor(length), first + most); next < end && MakeRoom(1); next++)
        {
            FrameHeader* header = _headers + Count;
            *header = like;
            FrameCodec.SetFragment(header, length, ControlPayload, next);
            Add(peer, payload + header->FragmentOffset);
        }
        return next;
    }

    /// <summary>
    /// Sends a whole control message. What the driver doesn't take is lost, as anything may be: the payload is the
    /// caller's, and nothing of it stays behind.
    /// </summary>
    public void SendMessage(PeerAddress peer, in FrameHeader like, byte* payload, int length)
    {
        AddMessage(peer, like, payload, length, first: 0, FrameCodec.FragmentsMax);
        Flush();
        Clear();
    }

    /// <summary>
    /// Opens a received frame. None: <paramref name="header"/> keeps what <see cref="FrameCodec.Check"/> promises; else
    /// nothing of it may be believed.
    /// </summary>
    public FrameFault Open(in RxFrame frame, out FrameHeader* header)
    {
        header = (FrameHeader*)frame.Header;
        return FrameCodec.Check(frame.Header, frame.Payload, frame.PayloadLength, _checksummed);
    }

    /// <summary>Sends; true when nothing is left.</summary>
    public bool Flush()
    {
        if (Count == 0)
            return true;
        TxFrame* burst = GroupsByPeer && Count > 2 ? GroupByPeer() : _frames;
        ulong left = 0;
        for (int i = _driver.Send(new ReadOnlySpan<TxFrame>(burst, Count)); i < Count; i++)
            left |= 1UL << (int)((FrameHeader*)burst[i].Header - _headers);
        Keep(left);
        if (left == 0)
            _blockedSinceNs = 0;
        return left == 0;
    }

    /// <summary>After a failed <see cref="Flush"/>: for how long none has succeeded.</summary>
    public long BlockedNs(long nowNs)
    {
        if (_blockedSinceNs == 0)
            _blockedSinceNs = nowNs;
        return nowNs - _blockedSinceNs;
    }

    /// <summary>
    /// Takes out what a request's slot still has to send with a payload: the payload isn't there any more.
    /// </summary>
    public void Withdraw(uint slot)
    {
        ulong left = 0;
        for (int i = 0; i < Count; i++)
            if (((AnyRequest*)(_headers + i))->RequestSlot != slot || _frames[i].Payload == null)
                left |= 1UL << i;
        Keep(left);
    }

    /// <summary>Forgets what was not sent.</summary>
    public void Clear() => (Count, _blockedSinceNs) = (0, 0);

    /// <summary>Whether this many frames can be added, after sending if need be.</summary>
    public bool MakeRoom(int frames)
    {
        if (Capacity - Count < frames)
            Flush();
        return Capacity - Count >= frames;
    }

    public virtual void Dispose() => _memory.Dispose();

    private TxFrame* GroupByPeer()
    {
        TxFrame* sorted = _frames + Capacity,
            next = sorted;
        for (ulong left = ulong.MaxValue >> (Capacity - Count); left != 0; )
        {
            PeerAddress peer = _frames[BitOperations.TrailingZeroCount(left)].Peer;
            for (ulong rest = left; rest != 0; rest &= rest - 1)
            {
                int i = BitOperations.TrailingZeroCount(rest);
                if (_frames[i].Peer != peer)
                    continue;
                *next++ = _frames[i];
                left &= ~(1UL << i);
            }
        }
        return sorted;
    }

    /// <summary>Moves the frames whose bits are set to the front, and forgets the others.</summary>
    private void Keep(ulong frames)
    {
        for (Count = 0; frames != 0; frames &= frames - 1, Count++)
        {
            int i = BitOperations.TrailingZeroCount(frames);
            if (i == Count)
                continue;
            _headers[Count] = _headers[i];
            _frames[Count] = _frames[i];
            _frames[Count].Header = (byte*)(_headers + Count);
        }
    }
}
