using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Sessions;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.Paxos;

namespace Rum.Silo.Control;

/// <summary>
/// A silo's entry point for control requests. It decodes each one, authorizes it by its <see cref="Row"/>, and sends it
/// along that row's <see cref="Route"/>. A request that finds a queue full is dropped, and its sender retries.
/// </summary>
internal sealed class ControlPlane : IControlSink, ISeatHolder, IDisposable
{
    // Requests that are being forwarded, or answered from the disk.
    private const int SlowRequestsMax = 64;

    // Passes through the inbox to show that it is being drained.
    private static readonly ControlRequest s_probe = new(default, 0, 0, 0, []);

    private readonly ControlInbox _inbox;
    private readonly PlaneState _plane;
    private readonly Func<string> _leaderAddress;
    private readonly ILogger _log;
    private readonly ControlMemory _inGrains = new();
    private readonly SemaphoreSlim _slowRequests = new(SlowRequestsMax, SlowRequestsMax);
    private readonly CancellationTokenSource _stop = new();
    private (PageServer Server, AnswerSender Answers, ICouncil Council) _started;
    private volatile CouncilLeader? _voter;
    private long _malformed;

    /// <summary>It accepts requests at once, and handles them after <see cref="Start"/>.</summary>
    public ControlPlane(PlaneState plane, Func<string> leaderAddress, ILogger log)
    {
        (_plane, _leaderAddress, _log) = (plane, leaderAddress, log);
        _inbox = new ControlInbox(Handle);
    }

    /// <summary>The view that this silo serves; null before the first.</summary>
    public required Func<ShardMap?> Map { get; init; }

    /// <summary>Blocks on the disk.</summary>
    public Func<ReadSnapshotFile, CouncilAnswer>? ReadFile { get; init; }

    public ClusterClock? Clock { get; init; }

    public UsageFeed? Usage { get; init; }

    public NameWatchers? Watchers { get; init; }

    public ExitListener? Exits { get; init; }

    /// <summary>How many requests could not be decoded.</summary>
    public long Malformed => Interlocked.Read(ref _malformed);

    SeatRole ISeatHolder.Role => _voter?.Role ?? SeatRole.None;

    /// <param name="server">Sends the answers.</param>
    /// <param name="council">Takes the requests that are forwarded.</param>
    /// <param name="ownThread">If false, the host calls <see cref="TakeWaiting"/>.</param>
    public void Start(PageServer server, ICouncil council, bool ownThread = true)
    {
        _started = (server, new AnswerSender(server, _log), council);
        if (ownThread)
            _inbox.StartThread();
    }

    /// <summary>This silo has a voter from now on.</summary>
    public void Seat(CouncilLeader voter) => _voter = voter;

    /// <inheritdoc/>
    public bool TryAccept(ControlRequest request)
    {
        if (request.Payload is not [PaxosCodec.Mark, ..])
            return _inbox.TryPost(request);
        if (request.Owner.IsSilos)
            _voter?.Deliver(request.Payload);
        return true;
    }

    /// <inheritdoc/>
    public void TakeSign(in SiloSign sign) => _voter?.TakeSign(sign);

    /// <summary>Lets the silo's heartbeats report progress once the waiting requests have been handled.</summary>
    public void CountProgress() => _inbox.TryPost(s_probe);

    /// <inheritdoc cref="ControlInbox.Drain"/>
    public void TakeWaiting() => _inbox.Drain();

    public void Dispose()
    {
        _stop.Cancel();
        _inbox.Dispose();
    }

    private void Handle(ControlRequest request)
    {
        if (ReferenceEquals(request, s_probe))
        {
            _started.Server.CountProgress();
            return;
        }
        if (!RequestCodec.TryDecode(request.Payload, out CouncilRequest? message))
        {
            Interlocked.Increment(ref _malformed);
            Refuse(
                request,
                RumError.InvalidArgument,
                $"{ReleasedWording.UnreadablePrefix}. {FeatureLevel.UpgradeStep}"
            );
            return;
        }
        request.Activity = ControlTraces.Begin(message);
        if (Rights.Objection(request.Owner, message) is { } objection)
            Refuse(request, RumError.Forbidden, objection);
        else
            Dispatch(request, Rights.As(request.Owner, message));
    }

    private void Dispatch(ControlRequest request, CouncilRequest message)
    {
        switch (RequestRows.Find(message).Row.Route)
        {
            case Route.Silo:
                AnswerHere(request, message);
                break;
            // Only the leader can tell whether the sender or this silo is out of date.
            case var _ when request.Generation != 0 && request.Generation != Generation():
                if (_voter is { LeadsHere: true })
                    SendToCouncil(request, message);
                else
                    ReferToLeader(request);
                break;
            case Route.Subscription:
                AnswerHere(request, message);
                break;
            case Route.Grain when _plane.Carrier is { } grains:
                SendToGrain(grains, request, message);
                break;
            case Route.Grain:
                BypassGrains(request, message);
                break;
            case Route.Forward when message.Asker is null && _voter is null && _plane.Carrier is not null:
                _ = AnswerSlowlyAsync(request, () => _started.Council.AskAsync(message, _stop.Token));
                break;
            default:
                SendToCouncil(request, message);
                break;
        }
    }

    private uint Generation() =>
        _voter is { LeadsHere: true } leader ? leader.FrameGeneration : Map()?.FrameGeneration ?? 0;

    private void AnswerHere(ControlRequest request, CouncilRequest message)
    {
        switch (message)
        {
            case GetSiloFacts:
                Answer(request, new SiloFactsAnswer(RumError.None, "", 0, 0, SiloFacts.OfThisBuild));
                break;
            case GetServedView:
                ClusterView? view = Map()?.View;
                Answer(request, new ViewAnswer(RumError.None, "", view?.Decree ?? 0, view?.Decree ?? 0, view));
                break;
            case GetClock when Clock is not null:
                Answer(request, new ClockAnswer(Clock.Reading));
                break;
            case ReadSnapshotFile read when ReadFile is not null:
                _ = AnswerSlowlyAsync(request, () =>
                    _inbox.HasThread ? Task.Run(() => ReadFile(read)) : Task.FromResult(ReadFile(read))
                );
                break;
            case WatchExit exit when Exits is not null:
                Answer(request, Exits.Announce(exit, request.Origin.Peer));
                break;
            case WatchName watch when Watchers is not null:
                Watchers.Take(request.Origin, watch, answer => Answer(request, answer));
                break;
            default:
                Refuse(request, RumError.InvalidArgument, $"this silo does not serve {message.GetType().Name}.");
                break;
        }
    }

    // A command that reaches the council both through a grain and directly takes effect once, by its request id.
    private void SendToGrain(IRequestCarrier grains, ControlRequest request, CouncilRequest message)
    {
        if (message is NoteProgram note)
        {
            // The program fetches no view while it waits, and ignores the answer.
            Answer(request, new CouncilAnswer(RumError.None, "", 0, 0));
            grains.Carry(note, answer =>
            {
                if (answer is null)
                    PostToLeader(note);
            });
            return;
        }
        if (!_inGrains.TryBegin(request, out CouncilAnswer? earlier))
        {
            if (earlier is not null)
                Answer(request, earlier);
            return;
        }
        _plane.BeginCarrying();
        grains.Carry(message, answer =>
        {
            _inGrains.End(request, answer);
            _plane.EndCarrying(answer);
            if (answer is not null)
                Answer(request, answer);
            else if (!_stop.IsCancellationRequested)
                BypassGrains(request, message);
        });
    }

    private void PostToLeader(NoteProgram note)
    {
        if (_voter is { LeadsHere: true } leader)
            leader.TryAsk(note, static _ => { });
        else
            Usage?.Post(note);
    }

    private void BypassGrains(ControlRequest request, CouncilRequest message)
    {
        if (message is CommandRequest)
            _plane.NoteDirect();
        SendToCouncil(request, message);
    }

    private void SendToCouncil(ControlRequest request, CouncilRequest message)
    {
        // In a large cluster, a spare voter does not know the leader.
        if (_voter is not { } voter || (voter.IsStandby && Map()?.View.Members.Count > SpareVoters.Max))
            ReferToLeader(request);
        else
            voter.TryAsk(message, answer => Answer(request, answer), request.Generation);
    }

    private async Task AnswerSlowlyAsync(ControlRequest request, Func<Task<CouncilAnswer>> ask)
    {
        if (!_slowRequests.Wait(0))
            return;
        try
        {
            Answer(request, await ask());
        }
        catch (Exception e)
            when (e is CouncilUnreachableException or OperationCanceledException or ObjectDisposedException)
        {
            // The sender retries.
        }
        finally
        {
            _slowRequests.Release();
        }
    }

    private void ReferToLeader(ControlRequest request) => Refuse(request, RumError.NotLeader, _leaderAddress());

    private void Refuse(ControlRequest request, RumError error, string message) =>
        Answer(request, new CouncilAnswer(error, message, 0, 0));

    private void Answer(ControlRequest request, CouncilAnswer answer) => _started.Answers.Send(request, answer);
}
