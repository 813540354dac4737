using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers;

/// <summary>
/// What stands between a driver and who speaks over it, one for each: the only place where frames are begun, numbered
/// and sealed before they go out, and where those that come in are opened. Everything above it sees requests and
/// answers. Frames are collected and sent in bursts; what the driver doesn't take stays in front. No allocation after
/// construction. The driver stays its owner's.
/// </summary>
internal sealed unsafe class FrameLink : IDisposable
{
    public const int Capacity = 64;

    private readonly NativeRegion _memory = new(Capacity * (long)(sizeof(FrameHeader) + sizeof(TxFrame)));
    private readonly FrameHeader* _headers;
    private readonly TxFrame* _frames;
    private readonly IDriver _driver;
    private readonly bool _checksummed;
    private PacketNumbers _numbers;

    public FrameLink(IDriver driver)
    {
        _driver = driver;
        _checksummed = driver.Traits.Checksummed;
        _headers = (FrameHeader*)_memory.Start;
        _frames = (TxFrame*)(_headers + Capacity);
    }

    /// <summary>Frames that were added and not sent yet.</summary>
    public int Count { get; private set; }

    private int ControlPayload => Math.Min(FrameCodec.ShortPayload, _driver.Traits.MaxPayload);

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
        int taken = _driver.Send(new ReadOnlySpan<TxFrame>(_frames, Count));
        int left = Count - taken;
        for (int i = 0; i < left && taken > 0; i++)
        {
            _headers[i] = _headers[i + taken];
            _frames[i] = _frames[i + taken];
            _frames[i].Header = (byte*)(_headers + i);
        }
        Count = left;
        return left == 0;
    }

    /// <summary>
    /// Takes out what a request's slot still has to send with a payload: the payload isn't there any more.
    /// </summary>
    public void Withdraw(uint slot)
    {
        int kept = 0;
        for (int i = 0; i < Count; i++)
        {
            if (_headers[i].Slot == slot && _frames[i].Payload != null)
                continue;
            if (kept != i)
            {
                _headers[kept] = _headers[i];
                _frames[kept] = _frames[i];
                _frames[kept].Header = (byte*)(_headers + kept);
            }
            kept++;
        }
        Count = kept;
    }

    /// <summary>Forgets what was not sent.</summary>
    public void Clear() => Count = 0;

    /// <summary>Whether this many frames can be added, after sending if need be.</summary>
    public bool MakeRoom(int frames)
    {
        if (Capacity - Count < frames)
            Flush();
        return Capacity - Count >= frames;
    }

    public void Dispose() => _memory.Dispose();
}
