using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// One thread's part of a <see cref="PageServer"/>: its shards, their pool, and its drivers with their keys. Time is an
/// argument of <see cref="Poll"/>, so a simulator can drive it too. It keeps nothing about a request but fragments of
/// unfinished writes; reads and writes are idempotent by page version. No frame is trusted.
/// </summary>
/// <remarks>
/// A request passes through the files of this folder in the order of their names: this one receives it,
/// <see cref="PageGate"/> validates it, <see cref="PageHandler"/> runs it on <see cref="Pool.PageIndex"/> (a read) or
/// <see cref="Pool.PageStore"/> (a write), and <see cref="Responder"/> replies.
/// </remarks>
internal sealed unsafe partial class PageEngine : IPollable
{
    private const int SkippedPollsMax = 7;
    private const long CheapTrafficNs = 50_000;

    private readonly EngineState _state = new();
    private readonly ServerPort[] _ports;
    private readonly PageGate _gate;
    private readonly PageHandler _pages;
    private readonly Responder _responder;

    // Null in the only engine of a silo.
    private readonly Handoff? _handoff;
    private long _servedFrames;
    private long _cheapTrafficNs = long.MinValue / 2;

    /// <summary>Frames about pages that were handled, copies included. Its own thread.</summary>
    public long PageFrames { get; private set; }

    /// <summary>Of those, frames of clients.</summary>
    public long ClientFrames { get; private set; }

    /// <summary>
    /// One step: runs what is in the mailbox, serves a burst from each driver, and does some background work. Returns
    /// how much there was to do. <paramref name="nowNs"/> is a monotonic clock.
    /// </summary>
    public int Poll(long nowNs)
    {
        // A poll that served clients is followed by the next at once, so timing it needs no extra clock read.
        if (_servedFrames != ClientFrames)
            ServiceTimes.Add(nowNs - _state.NowNs);
        _servedFrames = ClientFrames;
        _state.NowNs = nowNs;
        int done = _mailbox.Run();
        // Replies point into slots, so none may be reused before the replies are sent.
        _pool.Slots.Holds = true;
        foreach (ServerPort port in _ports)
        {
            if (port.Traits.SendCostsSystemCall && Skips(port))
                continue;
            int here = PollPort(port);
            done += here;
            if (!port.Traits.SendCostsSystemCall && here > 0)
                _cheapTrafficNs = nowNs;
            port.SkippedPolls = here > 0 ? SkippedPollsMax : 0;
        }
        done += _handoff?.Poll() ?? 0;
        return done + RunBackground(nowNs, servedClients: _servedFrames != ClientFrames);
    }

    /// <summary>
    /// A look at a socket costs a system call, which a client over shared memory would wait for at every turn: while
    /// there is such traffic, a socket that was empty is left out for a few polls.
    /// </summary>
    private bool Skips(ServerPort port) =>
        port.IsEmpty && _state.NowNs - _cheapTrafficNs < CheapTrafficNs && port.SkippedPolls++ < SkippedPollsMax;

    // Finishes what the driver pushed back, receives a burst, handles it, and sends the replies.
    private int PollPort(ServerPort port)
    {
        if (
            !port.Flush() && !port.GivesUp(_state.NowNs, _options.BackPressureNsMax, ref _state.Counters.AnswersDropped)
        )
            return 0;
        if (port.HasPendingRead && !_pages.ContinueRead(port))
            return 1;
        if (port.RxNext == port.RxCount)
        {
            port.Driver.Release();
            port.RxNext = 0;
            if (port.Traits.UsesLanding)
                port.Lend(_pool.Slots, _state.NowNs);
            port.RxCount = port.Driver.Receive(port.Rx);
        }
        int done = 0;
        while (port.RxNext < port.RxCount && TryHandle(port, ref port.Rx[port.RxNext]))
        {
            port.RxNext++;
            done++;
            if (port.HasPendingRead || port.IsFull)
                break;
        }
        if (port.Flush())
            done += _control.Send(port, _gate.View?.Generation ?? 0, _state.NowNs, ref _state.Counters);
        return done;
    }

    // False: it is another engine's, whose ring is full.
    private bool TryHandle(ServerPort port, ref RxFrame frame)
    {
        FrameFault fault = port.Open(frame, out FrameHeader* header);
        bool isDirectRequest =
            fault == FrameFault.None
            && header->Type < FrameType.Answer
            && (header->Flags & (FrameFlags.Relay | FrameFlags.Relayed)) == 0;
        if (!isDirectRequest && RelayOrDrop(port, frame, header, fault))
            return true;
        Handoff.Outcome outcome = _handoff?.Route(port, frame, header) ?? Handoff.Outcome.Here;
        if (outcome != Handoff.Outcome.Here)
            PageFrames++;
        else if (header->Type is FrameType.Read or FrameType.Write && !IsCopy(header))
            Serve(port, ref frame, header);
        else
            HandleOther(port, ref frame, header);
        return outcome != Handoff.Outcome.Later;
    }

    // A client's read or write.
    private void Serve(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        PageFrames++;
        ClientFrames++;
        _responder.CountClient(header->Session, frame.Peer);
        PageStatus status = _gate.Check(header);
        if (status != PageStatus.Ok)
        {
            // A write of many pages is refused once.
            if (
                header->Type == FrameType.Read
                || ((WriteRequest*)header)->PageCount == 1
                || PageHandler.AsksForAnswer(header)
            )
                _responder.Refuse(port, frame.Peer, header, status);
        }
        else if (header->Type == FrameType.Read)
        {
            var read = (ReadRequest*)header;
            Samples.Add(_state.NowNs, header->Session, read->Segment, read->PageCount);
            _pages.Read(port, frame.Peer, read);
        }
        else
        {
            var write = (WriteRequest*)header;
            if (header->FragmentIndex == 0)
                Samples.Add(_state.NowNs, header->Session, write->Segment, write->PageCount);
            _pages.Write(port, ref frame, write);
        }
    }

    /// <summary>Whether the request is from a replica that is catching up, and not from a client.</summary>
    private static bool IsCopy(FrameHeader* request) =>
        request->Type is FrameType.ListSegments or FrameType.ListExtents or FrameType.ListVersions
        || (request->Type == FrameType.Read && (request->Flags & FrameFlags.Copy) != 0);
}
