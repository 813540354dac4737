using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Client;

/// <summary>
/// Control requests over a lossy driver of its own: sends, waits, sends again with the same request id until the answer
/// is here or the time is up. What makes a command run at most once is the council, which keeps the last result of each
/// request id; this keeps the id the same. One
/// request at a time; owned by one thread, which it blocks, or which asks for the end itself (<see cref="Begin"/>).
/// Never used on the data plane.
/// </summary>
internal sealed unsafe partial class ControlClient : IDisposable
{
    private const int Burst = 32;
    private const int RedirectsAtOnce = 4;

    // So short a part of the time that a call has is the first wait at most, doubled each time, that it reaches another
    // address before its end.
    private const int FirstWaitPart = 8;

    private readonly IDriver _driver;
    private readonly ControlClientOptions _options;
    private readonly FrameLink _link;
    private readonly RxFrame[] _rx = new RxFrame[Burst];
    private readonly MessageAssembly _assembly = new();
    private AnswerParts _parts = new(),
        _unfinished = new();
    private byte[] _unfinishedOf = [];
    private uint _counter;
    private long _smoothed,
        _variation;
    private long _ledNs = long.MinValue / 2;
    private bool _otherVersion;
    private Asked _asked;

    /// <summary>A client of whoever answers at one of the addresses.</summary>
    /// <param name="driver">Its own from now on.</param>
    /// <param name="addresses">Council members, in the order to try; at least one.</param>
    /// <param name="options">Times.</param>
    public ControlClient(IDriver driver, IReadOnlyList<PeerAddress> addresses, ControlClientOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(addresses.Count, nameof(addresses));
        _driver = driver;
        _options = options ?? new ControlClientOptions();
        _link = new FrameLink(driver);
        _listed = [.. addresses];
        _addresses = [.. addresses];
    }

    /// <summary>
    /// The cluster generation that the sender belongs to, as soon as it does: silos of other clusters refuse it, and
    /// answers of other ones are dropped, except refusals. 0: whoever answers. The owner's thread.
    /// </summary>
    public uint Generation { get; set; }

    /// <summary>
    /// When the council last had a leader: a member named it, or a request succeeded, even too late. Any thread.
    /// </summary>
    internal long LedNs => Volatile.Read(ref _ledNs);

    /// <summary>Requests sent again.</summary>
    public long Resends { get; private set; }

    /// <summary>
    /// Sends a request and waits for its answer. Unavailable: none came within <paramref name="deadline"/>;
    /// Incompatible: none in this version's words; the request may have been carried out or not, and asking again with
    /// the same request id in the payload is safe.
    /// </summary>
    public ControlReply Call(
        SessionId session,
        ReadOnlySpan<byte> request,
        TimeSpan deadline,
        CancellationToken cancel = default
    )
    {
        int longest = Math.Min(FrameCodec.ControlMessageBytesMax, FrameCodec.FragmentsMax * _driver.Traits.MaxPayload);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(request.Length, longest, nameof(request));
        return Exchange(FrameType.Control, session, request, deadline, cancel);
    }

    /// <summary>Asks who is there. None: the incarnation in the reply is the silo's.</summary>
    public ControlReply Hello(TimeSpan deadline, CancellationToken cancel = default) =>
        Exchange(FrameType.Hello, default, default, deadline, cancel);

    /// <inheritdoc/>
    public void Dispose()
    {
        _link.Dispose();
        _driver.Dispose();
    }

    /// <summary>Sends a control request whose answer is asked for by <see cref="TryEnd"/>.</summary>
    public void Begin(SessionId session, ReadOnlySpan<byte> request, TimeSpan deadline) =>
        Begin(FrameType.Control, session, request, deadline);

    /// <summary>
    /// Takes what has come, and sends again what is due. True: the request has ended, as <see cref="Call"/> says.
    /// <paramref name="request"/> is what <see cref="Begin"/> was given.
    /// </summary>
    public bool TryEnd(ReadOnlySpan<byte> request, out ControlReply reply, bool cancelled = false)
    {
        while (true)
        {
            (ulong, int) had = (_parts.Name, _parts.Have);
            if (Receive(_asked.Type, _asked.Session, out reply))
            {
                _unanswered = 0;
                if (_asked.Tries == 0)
                    Measure(Now - _asked.SentNs);
                if (reply.Error != RumError.NotLeader)
                {
                    StayWithWhoAnswered();
                    return true;
                }
                // Another silo: the request is as new there.
                // Where nobody leads at the moment, or two name each other, a pause.
                _asked.ResendAfterNs =
                    TurnToLeader(reply.Payload) && ++_asked.Redirects % RedirectsAtOnce != 0 ? 0 : _options.ResendNsMin;
                _asked.SentNs = Now;
            }
            else if (_parts.Have > 0 && (_parts.Name, _parts.Have) != had)
            {
                // The next part is asked for as the first one was.
                if (_asked.Tries == 0)
                    Measure(Now - _asked.SentNs);
                _unanswered = _asked.Tries = 0;
                StayWithWhoAnswered();
                _asked.ResendAfterNs = Math.Min(ResendAfter, _asked.FirstNs);
                _asked.SentNs = Now;
                Send(_asked.Type, _asked.Session, request, resend: false);
            }
            long now = Now;
            if (now >= _asked.EndNs || cancelled || WantsKey && _options.KeyHasCome?.Invoke() == true)
            {
                KeepUnfinished(request);
                reply = new ControlReply(_otherVersion ? RumError.Incompatible : RumError.Unavailable, [], default);
                return true;
            }
            if (now - _asked.SentNs < _asked.ResendAfterNs)
                return false;
            _asked.ResendAfterNs =
                _asked.ResendAfterNs == 0
                    ? Math.Min(ResendAfter, _asked.FirstNs)
                    : Math.Min(_asked.ResendAfterNs * 2, _options.ResendNsMax);
            // Also from those who answer and name each other, or themselves.
            if (++_asked.Tries % _options.ResendsPerAddress == 0 || _unanswered >= _options.ResendsPerAddress)
            {
                TurnAway();
                // The silence of one says nothing of the next, and a whole rack may be gone.
                if (++_asked.Turns < _addresses.Count)
                    _asked.ResendAfterNs = Math.Min(ResendAfter, _asked.FirstNs);
            }
            else if (_asked.Turns >= _addresses.Count)
            {
                // All have been tried, and turns are seconds apart by now.
                _options.Silos?.Refresh();
            }
            if (TurnToResolved())
                (_asked.Turns, _asked.ResendAfterNs) = (0, Math.Min(ResendAfter, _asked.FirstNs));
            // Followers keep sending it back to a leader that is slow. That must not end the back-off.
            if (_asked.Redirects > 0)
                _asked.ResendAfterNs = Math.Max(
                    _asked.ResendAfterNs,
                    Math.Min((now - _asked.StartNs) / FirstWaitPart, _asked.FirstNs)
                );
            Send(_asked.Type, _asked.Session, request, resend: true);
            _asked.SentNs = now;
            Resends++;
        }
    }

    /// <summary>When <see cref="TryEnd"/> has something to do though nothing has come.</summary>
    public long NextDeadlineNs => Math.Min(_asked.SentNs + _asked.ResendAfterNs, _asked.EndNs);

    /// <summary>Takes another answer to the request that has ended, as a subscription gets them.</summary>
    internal bool TryTakeFurther(out ControlReply reply)
    {
        _assembly.Reset();
        return Receive(_asked.Type, _asked.Session, out reply);
    }

    private ControlReply Exchange(
        FrameType type,
        SessionId session,
        ReadOnlySpan<byte> request,
        TimeSpan deadline,
        CancellationToken cancel
    )
    {
        Begin(type, session, request, deadline);
        ControlReply reply;
        while (!TryEnd(request, out reply, cancel.IsCancellationRequested))
            Wait(NextDeadlineNs - Now);
        return reply;
    }

    private void Begin(FrameType type, SessionId session, ReadOnlySpan<byte> request, TimeSpan deadline)
    {
        _counter++;
        _assembly.Reset();
        _otherVersion = _foundCluster = WantsKey = false;
        _homeless.Clear();
        _parts.Reset();
        // What a call was too short for goes on where it ended, though other questions came between.
        if (_unfinished.Have > 0 && request.SequenceEqual(_unfinishedOf))
            (_parts, _unfinished) = (_unfinished, _parts);
        long start = Now,
            time = (long)deadline.TotalNanoseconds;
        // What was measured of a busy silo says nothing of one that is gone: no call waits for that alone.
        long first = Math.Clamp(time / FirstWaitPart, _options.ResendNsMin, _options.ResendNsMax);
        _asked = new Asked
        {
            Type = type,
            Session = session,
            StartNs = start,
            EndNs = start + time,
            SentNs = start,
            FirstNs = first,
            ResendAfterNs = Math.Min(ResendAfter, first),
        };
        // The calls before may have ended too soon to turn away from a silo that is silent.
        if (_unanswered >= _options.ResendsPerAddress)
            TurnAway();
        Send(type, session, request, resend: false);
    }

    private void KeepUnfinished(ReadOnlySpan<byte> request)
    {
        if (_parts.Have == 0)
            return;
        _unfinishedOf = request.ToArray();
        (_parts, _unfinished) = (_unfinished, _parts);
        _parts.Reset();
    }

    private long Now => _options.ClockNs == null ? MonotonicClock.NowNs : _options.ClockNs();

    private long ResendAfter => Math.Clamp(_smoothed + (4 * _variation), _options.ResendNsMin, _options.ResendNsMax);

    private void Measure(long roundTripNs)
    {
        _variation =
            _smoothed == 0 ? roundTripNs / 2 : _variation + ((Math.Abs(_smoothed - roundTripNs) - _variation) / 4);
        _smoothed = _smoothed == 0 ? Math.Max(1, roundTripNs) : _smoothed + ((roundTripNs - _smoothed) / 8);
    }

    private void Send(FrameType type, SessionId session, ReadOnlySpan<byte> request, bool resend)
    {
        fixed (byte* payload = request)
            Send(type, session, payload, request.Length, resend);
    }

    private void Send(FrameType type, SessionId session, byte* payload, int length, bool resend)
    {
        _unanswered++;
        // What the driver doesn't take the next resend carries.
        ControlFrame control = default;
        FrameCodec.Start(&control.Header, type);
        if (resend)
            control.Header.Flags = FrameFlags.Resend;
        control.Header.Generation = Generation;
        control.Header.Session = session.Value;
        control.RequestCounter = _counter;
        control.MessageCrc = type == FrameType.Control ? Crc32C.Compute(payload, length) : 0;
        (control.LongReplyId, control.PartOffset) = (_parts.Name, (ulong)_parts.Have);
        _link.SendMessage(Current, control.Header, payload, length);
        if (resend && _serving is { } serving && serving != Current)
            _link.SendMessage(serving, control.Header, payload, length);
    }

    private bool Receive(FrameType type, SessionId session, out ControlReply reply)
    {
        reply = default;
        bool found = false;
        for (int received = Burst; received == Burst && !found; )
        {
            received = _driver.Receive(_rx);
            for (int i = 0; i < received && !found; i++)
            {
                ref RxFrame frame = ref _rx[i];
                FrameFault fault = _link.Open(frame, out FrameHeader* header);
                _otherVersion |= fault == FrameFault.Version && frame.Peer == Current;
                WantsKey |= fault == FrameFault.Type && header->Type == FrameType.KeysAnswer;
                if (fault != FrameFault.None)
                    continue;
                var control = (ControlFrame*)header;
                if (header->Type == FrameType.ControlAnswer && control->Error == RumError.None)
                    Volatile.Write(ref _ledNs, Now);
                if (
                    header->Type != (type | FrameType.Answer)
                    || header->Session != session.Value
                    || control->RequestSlot != 0
                    || control->RequestCounter != _counter
                )
                    continue;
                if (IsForeign(header) || !_parts.Wants(header))
                    continue;
                byte[]? message = type == FrameType.Hello ? [] : _assembly.Add(header, frame.Payload);
                if (message == null)
                    continue;
                _answeredBy = frame.Peer;
                if (control->LongReplyId != 0 && (message = _parts.Add(control->LongReplyId, message)) == null)
                    continue;
                reply = new ControlReply(control->Error, message, new Incarnation(header->Incarnation));
                found = true;
            }
            _driver.Release();
        }
        return found;
    }

    // A silo that has no view yet names no generation; what it says is the council's word all the same.
    private bool IsForeign(FrameHeader* header) =>
        Generation != 0
        && header->Generation != 0
        && header->Generation != Generation
        && header->Type == FrameType.ControlAnswer
        && ((ControlFrame*)header)->Error == RumError.None;

    /// <summary>Blocks until something may have come, for at most this time and at most 50 ms.</summary>
    internal void Wait(long waitNs)
    {
        if (waitNs <= 0)
            return;
        if (_options.Wait != null)
        {
            _options.Wait(waitNs);
            return;
        }
        // So that a cancelled caller is noticed soon.
        waitNs = Math.Min(waitNs, 50_000_000);
        Span<int> descriptors = [_driver.WaitDescriptor];
        if (_driver.PrepareWait())
            Polling.WaitReadable(descriptors, waitNs);
        _driver.FinishWait();
    }

    /// <summary>The request under way.</summary>
    private struct Asked
    {
        public FrameType Type;
        public SessionId Session;
        public long StartNs,
            EndNs,
            SentNs,
            FirstNs,
            ResendAfterNs;
        public int Redirects,
            Tries,
            Turns;
    }
}
