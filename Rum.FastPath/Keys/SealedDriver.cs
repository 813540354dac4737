using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// A driver whose frames are sealed on the wire by the keys of a cluster. It makes a key with each peer by a handshake,
/// before the first frame and every two minutes again, and hands up only what a key holder has sent, each frame once.
/// Its user sees an ordinary driver without checksums. docs/internals/protocol.md, section 6.
/// </summary>
internal sealed unsafe class SealedDriver : IDriver
{
    private const long SweepNs = 10_000_000_000,
        CensusNs = 1_000_000_000;

    // At most 200 refusals a second, so that a flood of wrong keys is not answered in kind.
    private const long RefusalNs = 5_000_000;
    private const int BurstMax = 64,
        NoticesPerBurst = 4;

    private readonly SealedDriverOptions _options;
    private readonly SealPolicy _policy;
    private readonly KeyTable _table = new();
    private readonly FrameSealer _sealer;
    private readonly FrameOpener _opener;
    private readonly PageJoiner _joiner = new();
    private readonly PieceJoiner? _pieces;
    private readonly HandshakeInitiator _initiator;
    private readonly HandshakeResponder? _responder;
    private readonly FloodGate? _gate;
    private RxFrame[]? _discarded;
    private DriverCounters _received;
    private SealFaultCounts _refused;
    private (ClusterKeys?, TenantDirectory?) _sweptBy;
    private long _sweepNs,
        _censusNs,
        _refusalNs;
    private int _noticesLeft;
    private bool _disposed;

    /// <summary>Seals what goes over a driver, which is this one's from now on.</summary>
    public SealedDriver(IDriver inner, ClusterKeys keys, SealedDriverOptions? options = null)
    {
        Invariant.Check(inner.Traits.MaxPayload <= Layout.PageSize);
        (Inner, _options) = (inner, options ?? new SealedDriverOptions());
        Traits = inner.Traits with { Checksummed = false, UsesLanding = !_options.Private };
        _policy = _options.Policy ?? new SealPolicy(keys, _options.Rule);
        var random = new HandshakeRandom(keys, _options.Random);
        _initiator = new HandshakeInitiator(inner, _policy, _table, random, _options.Ciphers);
        _sealer = new FrameSealer(inner, _policy, _table, _initiator, _options.Defect);
        _pieces = inner.Traits.CarriesPieces ? new PieceJoiner(_table) : null;
        _opener = new FrameOpener(inner.Traits, _policy, _table, _joiner, _options);
        if (!_options.Answers)
            return;
        _responder = new HandshakeResponder(inner, _policy, _table, new HandshakeWorker(random, _options));
        if (inner is IFilteringDriver filtering)
            _gate = new FloodGate(filtering, _policy, random.Mark);
    }

    /// <summary>The driver that carries the sealed frames.</summary>
    public IDriver Inner { get; }

    /// <inheritdoc/>
    public DriverTraits Traits { get; }

    /// <inheritdoc/>
    public int WaitDescriptor => Inner.WaitDescriptor;

    /// <inheritdoc/>
    /// <remarks>Frames and bytes are its user's; handshakes aren't among them.</remarks>
    public DriverCounters Counters =>
        Inner.Counters with
        {
            FramesSent = _sealer.FramesSent,
            BytesSent = _sealer.BytesSent,
            FramesReceived = _received.FramesReceived,
            BytesReceived = _received.BytesReceived,
            FramesDropped = Inner.Counters.FramesDropped + _received.FramesDropped,
        };

    /// <summary>What became of keys and of frames without them.</summary>
    public SealCounters Seals
    {
        get
        {
            var now = new SealCounters
            {
                Handshakes = _initiator.Completed + _opener.KeysProven,
                Agreements = _responder?.Agreements ?? 0,
                PlainFrames = _opener.PlainFrames,
                Refused = _refused,
            };
            now.Refused[(int)SealFault.Flood] += _gate?.Filtered ?? 0;
            return now;
        }
    }

    /// <inheritdoc/>
    public bool Disconnected => Inner.Disconnected;

    /// <inheritdoc/>
    public DirectReader? Direct => Inner.Direct;

    /// <inheritdoc cref="FrameSealer.FramesHeld"/>
    internal long FramesHeld => _sealer.FramesHeld;

    // The coarse clock: it is read for each burst, and nothing here is due within less than 10 ms.
    private long NowNs => _options.ClockNs is { } clock ? clock() : Environment.TickCount64 * 1_000_000;

    /// <summary>The driver below a sealed one; any other itself.</summary>
    public static IDriver Unwrap(IDriver driver) => driver is SealedDriver keyed ? keyed.Inner : driver;

    /// <inheritdoc/>
    public int MaxPayloadTo(PeerAddress peer) =>
        Inner.MaxPayloadTo(peer) is var most
        && most is >= PieceHeader.DriverPayload and < Layout.PageSize
        && _table.FindPeer(peer)?.Key is { UsesPieces: true }
            ? Layout.PageSize
            : most;

    /// <inheritdoc/>
    public int Send(ReadOnlySpan<TxFrame> frames) => _sealer.Send(frames, NowNs);

    /// <summary>
    /// Seals a frame as it would go over this driver now, for a caller that sends it later and elsewhere; empty where
    /// there is no key for its receiver.
    /// </summary>
    public byte[] SealAside(PeerAddress to, ReadOnlySpan<byte> frame) => _sealer.SealCopy(to, frame, NowNs);

    /// <inheritdoc/>
    public int Receive(Span<RxFrame> frames)
    {
        int received = Inner.Receive(frames),
            kept = received == 0 ? 0 : Admit(frames[..received], NowNs);
        if (_responder is { HasResponses: true })
            _responder.SendResponses(NowNs);
        return kept;
    }

    /// <inheritdoc/>
    /// <remarks>A user that only sends would never see the responses to its handshakes otherwise.</remarks>
    public void Look()
    {
        Inner.Look();
        _ = Receive(_discarded ??= new RxFrame[BurstMax]);
        Release();
    }

    /// <inheritdoc/>
    public bool PrepareWait() => Inner.PrepareWait() && _responder is not { HasResponses: true };

    /// <inheritdoc/>
    public void FinishWait() => Inner.FinishWait();

    /// <inheritdoc/>
    public void Release() => Inner.Release();

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        if (!_options.Borrows)
            Inner.Dispose();
        _responder?.Dispose();
        _initiator.Dispose();
        _table.Dispose();
        _sealer.Dispose();
        _pieces?.Dispose();
    }

    /// <summary>Begins to make a key with a peer before there is a frame for it.</summary>
    internal void Initiate(PeerAddress to) => _initiator.Initiate(to, NowNs);

    /// <summary>Has pages decrypted straight to these places from now on.</summary>
    internal void DecryptInto(IPagePlaces places) => _joiner.Places = places;

    /// <summary>Moves the frames that are for the user to the front; returns how many.</summary>
    private int Admit(Span<RxFrame> frames, long nowNs)
    {
        if (nowNs >= _sweepNs || _sweptBy != (_policy.Keys, _policy.Tenants))
            Sweep(nowNs);
        int kept = 0;
        _noticesLeft = NoticesPerBurst;
        _joiner.Interrupt();
        frames = frames[..(_pieces?.Join(frames) ?? frames.Length)];
        for (int i = 0; i < frames.Length; i++)
        {
            _joiner.Begin(frames[i]);
            if (!Admit(ref frames[i], nowNs))
                continue;
            // A swap: the landing buffer stays with the frame that filled it, and that of the dropped one isn't lost.
            if (kept != i)
                (frames[kept], frames[i]) = (frames[i], frames[kept]);
            _received.FramesReceived++;
            _received.BytesReceived += FrameHeader.Size + frames[kept].PayloadLength;
            kept = _joiner.Add(frames[..(kept + 1)]);
        }
        // A user that gets nothing releases nothing.
        if (kept == 0)
            Inner.Release();
        _gate?.Adjust(nowNs);
        if (nowNs >= _censusNs)
            NoteOldKeys(nowNs);
        return kept;
    }

    private void Sweep(long nowNs)
    {
        (_sweepNs, _sweptBy) = (nowNs + SweepNs, (_policy.Keys, _policy.Tenants));
        _table.Sweep(Inner, _policy, nowNs);
        _initiator.Sweep(nowNs);
    }

    // Private connections do not count: they prove a key once, and prove the new one when the old one is retired.
    private void NoteOldKeys(long nowNs)
    {
        _censusNs = nowNs + CensusNs;
        if (_options is { Answers: true, Private: false } && _policy.Keys.RootIds is [_, .., var newest])
            _table.NoteOldKeys(newest, _policy.OldKeyUsers, nowNs);
    }

    private bool Admit(ref RxFrame frame, long nowNs)
    {
        var header = (FrameHeader*)frame.Header;
        bool isFrame = header->Magic == FrameHeader.MagicValue,
            readable =
                isFrame && header->Version == FrameHeader.CurrentVersion && header->Length == frame.PayloadLength;
        if (readable && header->Type is FrameType.Keys or FrameType.KeysAnswer)
        {
            if (!(header->Type == FrameType.Keys ? TakeInitiation(frame, nowNs) : TakeResponse(frame, nowNs)))
                _gate?.CountUseless(frame);
            return false;
        }
        bool isSealed = readable && (header->Flags & FrameFlags.Encrypted) != 0;
        SealFault fault =
            ((PieceHeader*)header)->IsPiece ? SealFault.UnknownKey
            : isSealed ? _opener.Open(ref frame, nowNs)
            : _opener.AdmitPlain(ref frame, nowNs);
        if (fault == SealFault.None)
            return true;
        _refused[(int)fault]++;
        _received.FramesDropped++;
        if (fault is SealFault.Plain or SealFault.UnknownKey)
            _gate?.CountUseless(frame);
        // Of plain frames only those that open a conversation: two silos must never answer each other's answers.
        if (fault == SealFault.UnknownKey)
            SendNotice(frame.Peer, ((EncryptedFrame*)header)->KeyId);
        else if (
            fault == SealFault.Plain
            && isFrame
            && !_options.Private
            && header->Type is FrameType.Hello or FrameType.Control
        )
            SendNotice(frame.Peer, 0);
        return false;
    }

    private bool TakeInitiation(in RxFrame frame, long nowNs)
    {
        // An empty one asks who is there (SealedDiscovery).
        if (frame.PayloadLength == 0)
            SendNotice(frame.Peer, 0);
        if (_responder is null || frame.PayloadLength != HandshakeFrames.InitiationBytes)
            return false;
        var initiation = new ReadOnlySpan<byte>(frame.Payload, frame.PayloadLength);
        SealFault fault = _responder.Accept(frame.Peer, initiation, nowNs, ((KeysFrame*)frame.Header)->Features);
        if (fault == SealFault.WrongKey && nowNs >= _refusalNs)
        {
            _refusalNs = nowNs + RefusalNs;
            SendNotice(frame.Peer, 0, HandshakeFrames.EchoOf(initiation));
        }
        if (fault != SealFault.None)
            _refused[(int)fault]++;
        return fault == SealFault.None;
    }

    private bool TakeResponse(in RxFrame frame, long nowNs)
    {
        var reply = (KeysFrame*)frame.Header;
        uint number = reply->KeyId;
        if (frame.PayloadLength == 0)
        {
            if (reply->RefusedEcho != 0)
                _initiator.TakeRefusal(reply->RefusedEcho);
            else
                TakeNotice(frame.Peer, number, nowNs);
            return false;
        }
        SealFault fault = _initiator.Complete(
            number,
            new(frame.Payload, frame.PayloadLength),
            nowNs,
            out PeerAddress peer,
            reply->Features
        );
        if (fault == SealFault.None)
            _sealer.SendHeld(peer, nowNs);
        else if (fault == SealFault.WrongKey)
            _refused[(int)fault]++;
        return fault == SealFault.None;
    }

    /// <summary>
    /// Says in a bare header that a key is unknown here, as all are after a restart; 0: one is needed.
    /// </summary>
    private void SendNotice(PeerAddress to, uint number, ulong refused = 0)
    {
        if (_options.Answers && _noticesLeft-- > 0)
            HandshakeFrames.Send(Inner, to, FrameType.KeysAnswer, number, [], refused);
    }

    /// <summary>Anybody could have sent the notice: the key stays in use until there is another one.</summary>
    private void TakeNotice(PeerAddress from, uint number, long nowNs)
    {
        SealedPeer? peer = _table.FindPeer(from);
        // A silo has too many peers to search them for a stranger.
        if (peer?.Key?.Theirs != number)
            peer = _options.Answers ? null : _table.SearchPeer(number);
        if (peer?.Key is { Owner.IsSilos: true })
            _initiator.Initiate(peer.Address, nowNs);
    }
}
