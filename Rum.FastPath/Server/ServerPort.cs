using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// One driver of a page server: the burst being received, the burst being sent, and what could not be finished because
/// the driver pushed back.
/// </summary>
internal sealed unsafe partial class ServerPort : IDisposable
{
    public const int Burst = 64;

    private readonly NativeRegion _memory = new(FrameHeader.Size);
    private readonly FrameLink _link;
    private readonly NativeRegion _kept = new(FrameLink.Capacity * (long)Layout.PageSize);
    private int _nextKept;

    // The first fragment of Control that hasn't gone.
    private int _controlFragment;

    // Since when the driver has taken nothing; 0 while it does.
    private long _blockedSinceNs;

    public ServerPort(IDriver driver, int index)
    {
        Driver = driver;
        Index = index;
        Traits = driver.Traits;
        _link = new FrameLink(driver);
        PendingRead = (ReadRequest*)_memory.Start;
        Rx = new RxFrame[Burst];
    }

    public IDriver Driver { get; }

    public int Index { get; }

    public DriverTraits Traits { get; }

    /// <summary>
    /// The burst received; those from <see cref="RxNext"/> to <see cref="RxCount"/> are not handled yet.
    /// </summary>
    public RxFrame[] Rx { get; }

    public int RxNext { get; set; }

    public int RxCount { get; set; }

    /// <summary>
    /// Whether part of a batched read is still to be answered: <see cref="PendingRead"/> from page
    /// <see cref="PendingPage"/>, fragment <see cref="PendingFragment"/>.
    /// </summary>
    public bool HasPendingRead { get; set; }

    public ReadRequest* PendingRead { get; }

    public PeerAddress PendingPeer { get; set; }

    public int PendingPage { get; set; }

    public int PendingFragment { get; set; }

    /// <summary>Reads for copies that wait until clients are served.</summary>
    public CopyQueue Copies { get; } = new();

    /// <summary>The control answer being sent, if any.</summary>
    public OutgoingControl? Control { get; set; }

    /// <summary>Polls that left this port out since its last.</summary>
    public int SkippedPolls { get; set; }

    public bool TxEmpty => _link.Count == 0;

    public bool TxFull => _link.Count == FrameLink.Capacity;

    /// <summary>Payload bytes that a frame may carry in reply to this request.</summary>
    public int AnswerPayload(PeerAddress peer, FrameHeader* request) =>
        FrameCodec.AnswerPayload(request, Driver.MaxPayloadTo(peer));

    /// <summary>Opens a received frame.</summary>
    public FrameFault Open(in RxFrame frame, out FrameHeader* header) => _link.Open(frame, out header);

    /// <summary>
    /// Begins the next frame to send; <see cref="Add"/> completes it. Only when not <see cref="TxFull"/>.
    /// </summary>
    public FrameHeader* Begin(FrameType type) => _link.Begin(type);

    /// <summary>The same with the header of a received frame, to pass it on.</summary>
    public FrameHeader* Begin(FrameHeader* opened) => _link.Begin(opened);

    /// <summary>Adds the frame that was begun last. The payload must stay until the port is empty.</summary>
    public void Add(PeerAddress peer, byte* payload) => _link.Add(peer, payload);

    /// <summary>Whether this many frames can be added, after sending if need be.</summary>
    public bool MakeRoom(int frames) => _link.MakeRoom(frames);

    /// <summary>
    /// A copy of another port's payload for a frame that is added next: that port takes its memory back before this one
    /// has sent. It stays as long as it must, because frames leave in order and there are no more of them than copies.
    /// </summary>
    public byte* Keep(byte* payload, int length)
    {
        byte* copy = _kept.Start + (_nextKept * Layout.PageSize);
        _nextKept = (_nextKept + 1) % FrameLink.Capacity;
        Buffer.MemoryCopy(payload, copy, Layout.PageSize, length);
        return copy;
    }

    /// <summary>Sends what was added. False: the driver took only a part; the rest stays.</summary>
    public bool Flush()
    {
        if (!_link.Flush())
            return false;
        _blockedSinceNs = 0;
        return true;
    }

    /// <summary>
    /// Sends so many more fragments of <see cref="Control"/>, with this header. True: all have gone, and the port has
    /// it no longer.
    /// </summary>
    public bool SendControl(in FrameHeader like, int most)
    {
        OutgoingControl answer = Control!;
        PeerAddress peer = answer.Request.Origin.Peer;
        _controlFragment = _link.AddMessage(peer, like, answer.Payload, answer.Length, _controlFragment, most);
        if (!Flush() || _controlFragment < _link.FragmentsFor(answer.Length))
            return false;
        (Control, _controlFragment) = (null, 0);
        return true;
    }

    /// <summary>
    /// A driver that takes nothing for long has a peer that reads nothing: its answers are dropped, like any frame can
    /// be. False: it is given more time.
    /// </summary>
    public bool GivesUp(long nowNs, long nsMax, ref long dropped)
    {
        if (_blockedSinceNs == 0)
            _blockedSinceNs = nowNs;
        if (nowNs - _blockedSinceNs < nsMax)
            return false;
        dropped += _link.Count;
        _link.Clear();
        _blockedSinceNs = 0;
        HasPendingRead = false;
        return true;
    }

    /// <summary>
    /// Says to another version which one this is. Nothing of its request is read but that it is one: magic, version and
    /// type stand where they stand in every version.
    /// </summary>
    public void AnswerVersion(PeerAddress peer, Incarnation own)
    {
        if (TxFull && !Flush())
            return;
        var answer = (VersionRefusal*)Begin(FrameType.HelloAnswer);
        answer->Header.Incarnation = own.Value;
        answer->Error = RumError.Incompatible;
        Add(peer, null);
    }

    public void Dispose()
    {
        Control?.Dispose();
        Control = null;
        _link.Dispose();
        _kept.Dispose();
        _memory.Dispose();
    }
}
