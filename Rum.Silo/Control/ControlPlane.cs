using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Paxos;
using Rum.Core.Sessions;
using Rum.FastPath.Frames;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Takes the control requests that arrive at the page server's sockets to this silo's seat of the council, and the
/// answers back. Where this silo has no
/// seat it answers NotLeader with the leader's address, as far as known, as the message. What other seats say goes
/// straight to the seat. With a carrier it
/// takes the requests of programs wherever they arrive: commands and heartbeats through the carrier, questions to
/// whoever leads where it has no seat. A request that can't be taken is dropped: its sender asks again.
/// </summary>
internal sealed partial class ControlPlane : IControlSink, ISeatHolder, IDisposable
{
    // A change of so many shards is encoded once for all who ask, because that happens in the council's turn.
    private const int LargeChangeShards = 256;

    // Room for the longest answer, once a thread: fresh memory for each heartbeat's was most of what an idle silo did.
    [ThreadStatic]
    private static byte[]? _answer;

    // Questions that this silo passes on for programs, or answers from its disk, at a time.
    private const int ForwardedMax = 64;

    // Goes through the queue like a request, to see that what is in it is taken out.
    private static readonly ControlRequest Probe = new(default, 0, 0, 0, []);

    private readonly ConcurrentQueue<ControlRequest> _queue = new();

    // Never disposed: the page server's thread, which ends later, may set it still.
    private readonly AutoResetEvent _arrived = new(false);
    private readonly Func<string> _leaderAddress;
    private readonly PlaneState _plane;
    private readonly ILogger _log;
    private readonly ControlMemory _memory = new();
    private readonly SemaphoreSlim _forwarded = new(ForwardedMax, ForwardedMax);
    private readonly CancellationTokenSource _stop = new();
    private PageServer? _server;
    private volatile CouncilLeader? _seat;
    private ICouncil? _council;
    private volatile EncodedView? _view;
    private readonly ConditionalWeakTable<ViewChange, LongAnswer> _changes = [];
    private Thread? _pump;
    private int _waiting;
    private volatile bool _stopping;
    private long _malformed;

    /// <summary>
    /// A control plane that takes requests but answers none before <see cref="Start"/>. Without a carrier commands go
    /// straight to the council.
    /// </summary>
    public ControlPlane(Func<string> leaderAddress, IRequestCarrier? carrier, ILogger log)
        : this(new PlaneState(settings: null, carrier, log), leaderAddress, log) { }

    internal ControlPlane(PlaneState plane, Func<string> leaderAddress, ILogger log)
    {
        _leaderAddress = leaderAddress;
        _plane = plane;
        _log = log;
    }

    /// <summary>What frames of the view in force here carry, 0 before the first.</summary>
    public Func<uint>? Generation { get; init; }

    /// <summary>The view in force here, null before the first.</summary>
    public Func<ClusterView?>? View { get; init; }

    /// <summary>Null in simulations.</summary>
    internal ClusterClock? Clock { get; init; }

    /// <summary>Answers requests for this silo's snapshot files. It blocks on the disk.</summary>
    internal Func<ReadSnapshotFile, CouncilAnswer>? ReadFile { get; init; }

    /// <summary>Takes a program's first status to the leader if no grain takes it.</summary>
    internal UsageFeed? Usage { get; init; }

    /// <summary>Takes the subscriptions to names.</summary>
    internal NameWatchers? Watchers { get; init; }

    /// <summary>Takes the announcements of connections that show a program's exit.</summary>
    internal ExitListener? Exits { get; init; }

    /// <summary>Requests that were none.</summary>
    public long Malformed => Interlocked.Read(ref _malformed);

    /// <inheritdoc/>
    public bool TryAccept(ControlRequest request)
    {
        if (request.Payload.Length == 0 || request.Payload[0] != PaxosCodec.Mark)
            return TryPost(request);
        if (request.Owner.IsSilos)
            _seat?.Deliver(request.Payload);
        return true;
    }

    /// <inheritdoc/>
    public void TakeSign(in SiloSign sign) => _seat?.TakeSign(sign);

    SeatRole ISeatHolder.Role => _seat?.Role ?? SeatRole.None;

    /// <summary>
    /// Lets the next sign of life say that the control plane runs, once what waits before has been taken.
    /// </summary>
    public void CountProgress() => TryPost(Probe);

    /// <summary>This silo has a seat from now on.</summary>
    public void Seat(CouncilLeader seat) => _seat = seat;

    /// <summary>
    /// Begins to answer; what programs ask a silo with a carrier and without a seat goes to <paramref name="council"/>.
    /// Without a thread of its own its host calls <see cref="TakeWaiting"/>.
    /// </summary>
    public void Start(PageServer server, ICouncil council, bool ownThread = true)
    {
        _server = server;
        _council = council;
        if (!ownThread)
            return;
        // A thread of its own: for one request the pool would wake two workers, and its gate keeper twice more half a
        // second apart.
        _pump = new Thread(Pump) { IsBackground = true, Name = "rum-control" };
        _pump.Start();
    }

    /// <summary>Stops taking requests and waits for the pump.</summary>
    public void Dispose()
    {
        _stopping = true;
        _arrived.Set();
        _stop.Cancel();
        _pump?.Join();
    }

    private bool TryPost(ControlRequest request)
    {
        if (_stopping || Interlocked.Increment(ref _waiting) > CouncilLeader.QueueMax)
        {
            Interlocked.Decrement(ref _waiting);
            return false;
        }
        _queue.Enqueue(request);
        _arrived.Set();
        return true;
    }

    private void Pump()
    {
        while (true)
        {
            TakeWaiting();
            if (_stopping)
                return;
            _arrived.WaitOne();
        }
    }

    /// <summary>Takes what has arrived. One thread.</summary>
    public void TakeWaiting()
    {
        while (_queue.TryDequeue(out ControlRequest? request))
        {
            Interlocked.Decrement(ref _waiting);
            if (ReferenceEquals(request, Probe))
                _server!.CountProgress();
            else
                Handle(request);
        }
    }

    private void Handle(ControlRequest request)
    {
        if (!RequestCodec.TryDecode(request.Payload, out CouncilRequest? decoded))
        {
            Interlocked.Increment(ref _malformed);
            Answer(
                request,
                new CouncilAnswer(
                    RumError.InvalidArgument,
                    ReleasedWording.UnreadablePrefix + "; check that both ends run compatible versions",
                    0,
                    0
                )
            );
            return;
        }
        request.Activity = ControlTraces.Begin(decoded);
        if (Rights.Objection(request.Owner, decoded) is { } why)
            Answer(request, new CouncilAnswer(RumError.Forbidden, why, 0, 0));
        else
            Take(request, Rights.As(request.Owner, decoded));
    }

    private void Take(ControlRequest request, CouncilRequest decoded)
    {
        if (decoded is GetSiloFacts)
        {
            Answer(request, new SiloFactsAnswer(RumError.None, "", 0, 0, SiloFacts.OfThisBuild));
        }
        else if (decoded is GetClock && Clock is not null)
        {
            Answer(request, new ClockAnswer(Clock.Reading));
        }
        else if (decoded is GetServedView)
        {
            ClusterView? view = View?.Invoke();
            Answer(request, new ViewAnswer(RumError.None, "", view?.Decree ?? 0, view?.Decree ?? 0, view));
        }
        else if (decoded is ReadSnapshotFile read && ReadFile is not null)
        {
            if (_pump is null)
                Answer(request, ReadFile(read));
            else if (_forwarded.Wait(0))
                _ = Task.Run(() => AnswerFromDisk(request, read));
        }
        else if (
            request.Generation != 0
            && _seat is not { LeadsHere: true }
            && request.Generation != (Generation?.Invoke() ?? 0)
        )
        {
            // Of another cluster, or ahead of this silo: the leader knows which.
            Answer(request, new CouncilAnswer(RumError.NotLeader, _leaderAddress(), 0, 0));
        }
        else if (
            _seat is { LeadsHere: true } leader
            && request.Generation != 0
            && request.Generation != leader.FrameGeneration
        )
        {
            leader.TryAsk(decoded, answer => Answer(request, answer), request.Generation);
        }
        else if (_plane.Carrier is { } carrier && (IsForGrains(decoded) || decoded is Heartbeat))
        {
            Carry(carrier, request, decoded);
        }
        else if (decoded is NoteProgram && _plane.Carrier is { } grains)
        {
            // The program fetches no view while it waits, and ignores the answer.
            Answer(request, new CouncilAnswer(RumError.None, "", 0, 0));
            grains.Carry(decoded, answer =>
            {
                if (answer is null)
                    PassToLeader(decoded);
            });
        }
        else if (decoded is WatchExit exit && Exits is not null)
        {
            Answer(request, Exits.Announce(exit, request.Origin.Peer));
        }
        else if (decoded is WatchName watch && Watchers is not null)
        {
            Watchers.Take(request.Origin, watch, answer => Answer(request, answer));
        }
        else if (decoded is CommandRequest { Carried: false, Command: CaughtUp } report)
        {
            // Only release fe1bac8 sends this form, and its own leader drops it on the Orleans plane. The sender then
            // tries every silo, so one upgraded silo lets the others complete their copies.
            _ = ForwardAsync(request, report with { Carried = true });
        }
        else if (
            _plane.Carrier is not null
            && _seat is null
            && decoded
                is GetView
                    or Describe
                    or ListSegments
                    or ListNames
                    or ShowSegment
                    or ListSessions
                    or ListSnapshots
                    or GetUsage
        )
        {
            _ = ForwardAsync(request, decoded);
        }
        else
        {
            TakeDirectly(request, decoded);
        }
    }

    private void PassToLeader(CouncilRequest note)
    {
        if (_seat is { LeadsHere: true } leader)
            leader.TryAsk(note, static _ => { });
        else
            Usage?.Post(note);
    }

    private static bool IsForGrains(CouncilRequest request) =>
        request
            is CommandRequest
            {
                Carried: false,
                Command: OpenSession
                    or CloseSession { IsForced: false }
                    or Allocate
                    or Open
                    or Close
                    or Resize
                    or ChargeExtents
                    or Free
                    or PublishDraft
            };

    // As on the static plane. Any thread.
    private void TakeDirectly(ControlRequest request, CouncilRequest decoded)
    {
        if (IsForGrains(decoded))
            _plane.NoteDirect();
        if (_seat is not { } seat || (seat.IsStandby && View?.Invoke()?.Members.Count > SpareVoters.Max))
            Answer(request, new CouncilAnswer(RumError.NotLeader, _leaderAddress(), 0, 0));
        else if (decoded is CommandRequest { Command: Expire })
            Answer(request, new CouncilAnswer(RumError.InvalidArgument, "only the council can expire a session", 0, 0));
        else
            seat.TryAsk(decoded, answer => Answer(request, answer), request.Generation);
    }

    // A request is carried once, however often it is sent: its answer is remembered for a while. A command that both a
    // grain and this silo bring to the council takes effect once, because it has one request id.
    private void Carry(IRequestCarrier carrier, ControlRequest request, CouncilRequest decoded)
    {
        if (!_memory.TryBegin(request, out CouncilAnswer? known))
        {
            if (known is not null)
                Answer(request, known);
            return;
        }
        _plane.BeginCarrying();
        carrier.Carry(decoded, answer =>
        {
            _memory.End(request, answer);
            _plane.EndCarrying(answer);
            if (answer is not null)
                Answer(request, answer);
            else if (!_stopping)
                TakeDirectly(request, decoded);
        });
    }

    private async Task ForwardAsync(ControlRequest request, CouncilRequest decoded)
    {
        if (!_forwarded.Wait(0))
            return;
        try
        {
            Answer(request, await _council!.AskAsync(decoded, _stop.Token));
        }
        catch (Exception e)
            when (e is CouncilUnreachableException or OperationCanceledException or ObjectDisposedException)
        {
            // Its sender asks again.
        }
        finally
        {
            _forwarded.Release();
        }
    }

    private void AnswerFromDisk(ControlRequest request, ReadSnapshotFile read)
    {
        try
        {
            Answer(request, ReadFile!(read));
        }
        finally
        {
            _forwarded.Release();
        }
    }

    private void Answer(ControlRequest request, CouncilAnswer answer)
    {
        if (request.Owner.IsTenant && answer is StatusAnswer { Status.Details: { } details } status)
            answer = status with { Status = status.Status with { Details = details with { Recovery = null } } };
        ControlTraces.End(request.Activity, answer);
        if (answer is ViewAnswer { View: { } view })
        {
            // Whoever hears of a new view asks for it at once. The last decree that the answer names may be some older
            // than the newest then.
            EncodedView known =
                _view is { } last && ReferenceEquals(last.View, view)
                    ? last
                    : _view = new EncodedView(view, LongAnswerOf(answer));
            _server!.Answer(request, known.Answer);
            return;
        }
        if (answer is ViewAnswer { Change: { Shards.Count: >= LargeChangeShards } change })
        {
            if (!_changes.TryGetValue(change, out LongAnswer? encoded))
                _changes.AddOrUpdate(change, encoded = LongAnswerOf(answer));
            _server!.Answer(request, encoded);
            return;
        }
        byte[] buffer = _answer ??= new byte[FrameCodec.ControlMessageBytesMax];
        int length = AnswerCodec.Encode(buffer, answer);
        if (length < 0)
            _server!.Answer(request, LongAnswerOf(answer));
        else
            _server!.Answer(request, answer.Error, buffer.AsSpan(0, length));
    }

    private LongAnswer LongAnswerOf(CouncilAnswer answer)
    {
        for (int size = FrameCodec.ControlMessageBytesMax; ; size = Math.Min(size * 4, AnswerCodec.BytesMax))
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent(size);
            try
            {
                int length = AnswerCodec.Encode(buffer, answer);
                if (length >= 0)
                    return new LongAnswer(answer.Error, buffer.AsSpan(0, length));
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
            if (size < AnswerCodec.BytesMax)
                continue;
            LogTooLong(answer.GetType().Name);
            answer = new CouncilAnswer(
                RumError.Internal,
                "the reply exceeds the maximum size",
                answer.Decree,
                answer.ViewDecree
            );
        }
    }

    private sealed record EncodedView(ClusterView View, LongAnswer Answer);

    [LoggerMessage(200, LogLevel.Error, "a {Answer} exceeds the maximum reply size")]
    private partial void LogTooLong(string answer);
}
