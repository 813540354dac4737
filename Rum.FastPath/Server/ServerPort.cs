using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// A page server's link to one driver, with the burst being received and what could not be finished because the driver
/// pushed back.
/// </summary>
internal sealed unsafe partial class ServerPort(IDriver driver, int index) : FrameLink(driver)
{
    public const int Burst = 64;

    private readonly NativeRegion _memory = new(FrameHeader.Size);
    private readonly NativeRegion _kept = new(Capacity * (long)Layout.PageSize);
    private int _nextKept;

    // The first fragment of Control that hasn't gone.
    private int _controlFragment;

    public int Index { get; } = index;

    public DriverTraits Traits { get; } = driver.Traits;

    /// <summary>
    /// The burst received; those from <see cref="RxNext"/> to <see cref="RxCount"/> are not handled yet.
    /// </summary>
    public RxFrame[] Rx { get; } = new RxFrame[Burst];

    public int RxNext { get; set; }

    public int RxCount { get; set; }

    /// <summary>
    /// Whether part of a batched read is still to be answered: <see cref="PendingRead"/> from page
    /// <see cref="PendingPage"/>, fragment <see cref="PendingFragment"/>.
    /// </summary>
    public bool HasPendingRead { get; set; }

    public ReadRequest* PendingRead => (ReadRequest*)_memory.Start;

    public PeerAddress PendingPeer { get; set; }

    public int PendingPage { get; set; }

    public int PendingFragment { get; set; }

    /// <summary>Reads for copies that wait until clients are served.</summary>
    public CopyQueue Copies { get; } = new();

    /// <summary>The control answer being sent, if any.</summary>
    public OutgoingControl? Control { get; set; }

    /// <summary>Polls that left this port out since its last.</summary>
    public int SkippedPolls { get; set; }

    /// <summary>
    /// A copy of another port's payload for a frame that is added next: that port takes its memory back before this one
    /// has sent. It stays as long as it must, because frames leave in order and there are no more of them than copies.
    /// </summary>
    public byte* Keep(byte* payload, int length)
    {
        byte* copy = _kept.Start + (_nextKept * Layout.PageSize);
        _nextKept = (_nextKept + 1) % Capacity;
        Buffer.MemoryCopy(payload, copy, Layout.PageSize, length);
        return copy;
    }

    /// <summary>
    /// Sends so many more fragments of <see cref="Control"/>, with this header. True: all have gone, and the port has
    /// it no longer.
    /// </summary>
    public bool SendControl(in FrameHeader like, int most)
    {
        OutgoingControl answer = Control!;
        PeerAddress peer = answer.Request.Origin.Peer;
        _controlFragment = AddMessage(peer, like, answer.Payload, answer.Length, _controlFragment, most);
        if (!Flush() || _controlFragment < FragmentsFor(answer.Length))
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
        if (BlockedNs(nowNs) < nsMax)
            return false;
        dropped += Count;
        Clear();
        HasPendingRead = false;
        return true;
    }

    /// <summary>
    /// Says to another version which one this is. Nothing of its request is read but that it is one: magic, version and
    /// type stand where they stand in every version.
    /// </summary>
    public void AnswerVersion(PeerAddress peer, Incarnation own)
    {
        if (IsFull && !Flush())
            return;
        var answer = (VersionRefusal*)Begin(FrameType.HelloAnswer);
        answer->Header.Incarnation = own.Value;
        answer->Error = RumError.Incompatible;
        Add(peer, null);
    }

    public override void Dispose()
    {
        Control?.Dispose();
        Control = null;
        _kept.Dispose();
        _memory.Dispose();
        base.Dispose();
    }
}
