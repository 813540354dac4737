using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// Commands: everything here runs on the threads that ask.
internal sealed partial class CouncilSession
{
    // Until then the leader is known to be slow.
    private long _busyUntilNs;

    /// <inheritdoc/>
    public Result Execute(Command command, TimeSpan? patience = null)
    {
        long began = MonotonicClock.NowNs,
            end = began + (long)PendingPatience.TotalNanoseconds;
        RumError error = RumError.Unavailable;
        try
        {
            while (true)
            {
                Result result = Carry(command, patience);
                error = result.Error;
                if (error != RumError.Pending)
                    return result;
                if (ReleasedWording.IsWait(result))
                {
                    error = RumError.Timeout;
                    if (!AwaitRecovery(result.Message, began))
                        return result with { Error = error };
                    end = MonotonicClock.NowNs + (long)PendingPatience.TotalNanoseconds;
                    continue;
                }
                error = RumError.OutOfMemory;
                long lateNs = MonotonicClock.NowNs - end;
                if (lateNs < 0)
                    Thread.Sleep(PendingPause);
                else if (lateNs >= FreeingNsMax(View) || !AwaitRecovery($"waiting: {result.Message}", began))
                    return result with { Error = error };
            }
        }
        finally
        {
            Answered?.Invoke(command, began, error);
        }
    }

    // A silo clears the memory that it frees, which takes well below a second for each GiB.
    private static long FreeingNsMax(ClusterView view) =>
        (view.Members.Select(static member => member.Capacity).DefaultIfEmpty().Max() >> 30) * 1_000_000_000;

    /// <summary>For a command that may be repeated: waits for an absent council, up to the fault timeout.</summary>
    public Result ExecuteUntilAnswered(Command command)
    {
        long began = MonotonicClock.NowNs;
        while (true)
        {
            try
            {
                return Execute(command);
            }
            catch (CallException silent) when (silent.Error == RumError.Unavailable)
            {
                if (!AwaitRecovery("the council does not answer. The program waits; see 'rum status'", began))
                    throw;
            }
        }
    }

    private Result Carry(Command command, TimeSpan? patience)
    {
        while (true)
        {
            CommandLines.Line line = _lines.Take(Session, patience, out RequestId id, out bool settles)
                ?? throw (_ended || _stopping ? Ended() : NoAnswer(incompatible: false));
            CommandAnswer? answer = null;
            try
            {
                // Nothing can be decided in a slot behind this, which is refused by every council and changes nothing.
                answer = Ask(
                    line,
                    id,
                    settles ? new Allocate(Session, UInt128.Zero, 0, 0, SegmentFlags.None, default) : command,
                    patience
                );
            }
            finally
            {
                _lines.Give(id, answered: answer is not null);
            }
            if (settles)
                continue;
            // What was allocated may stand on shards that have moved since the view in use: by that one the pager would
            // write to a silo which, if it is as far behind, would take the page and lose it. So nobody hears of the
            // result before the pager has the view.
            AwaitView(answer.ViewDecree);
            return answer.Result;
        }
    }

    private CommandAnswer Ask(CommandLines.Line line, RequestId id, Command command, TimeSpan? patience)
    {
        long began = MonotonicClock.NowNs;
        CouncilAnswer? answer;
        bool incompatible;
        do answer = AskOn(line, new CommandRequest(id, command), patience ?? Patience, out incompatible);
        while (answer is null && patience is null && !incompatible && WaitsForBusyCouncil(line.Client, began));
        // The session's end was asked for: what became of its commands is nobody's concern.
        if (_stopping)
            throw Ended();
        if (answer is not null)
            Receive(answer);
        if (_ended)
            throw Ended();
        if (answer is CommandAnswer decided)
            return decided;
        throw answer is null
            ? NoAnswer(incompatible)
            : new CallException(answer.Error, answer.Message) { IsUnreadable = answer.IsUnreadable };
    }

    // After a timeout: a council that still has a leader is busy, not gone.
    private bool WaitsForBusyCouncil(ControlClient asker, long beganNs)
    {
        long now = MonotonicClock.NowNs;
        if (_ended || _stopping || now - beganNs < Patience.TotalNanoseconds)
            return false;
        if (now - Math.Max(asker.LedNs, _client.LedNs) > Patience.TotalNanoseconds / 2)
            return false;
        string busy = $"the council's leader has not answered for {(now - beganNs) / 1e9:F0} s";
        if (now - beganNs >= BusyPatience.TotalNanoseconds)
            throw new CallException(RumError.Unavailable, $"{busy}. Check its CPU, disk and network.");
        Volatile.Write(ref _busyUntilNs, now + (2 * (long)Patience.TotalNanoseconds));
        Host.Say($"rum: {busy}. The program waits");
        return true;
    }

    private CouncilAnswer? AskOn(
        CommandLines.Line line,
        CouncilRequest request,
        TimeSpan patience,
        out bool incompatible
    )
    {
        line.Client.Generation = _generation;
        line.Client.Follow(_silos);
        return Exchange(line, request, patience, _over.Token, out incompatible);
    }

    /// <summary>Sends one request and waits for its reply; null: none that can be decoded came in time.</summary>
    private CouncilAnswer? Exchange(
        CommandLines.Line line,
        CouncilRequest request,
        TimeSpan patience,
        CancellationToken cancel,
        out bool incompatible
    )
    {
        int length = RequestCodec.Encode(line.Request, request);
        Invariant.Check(length > 0);
        ControlReply Call() => line.Client.Call(Session, line.Request.AsSpan(0, length), patience, cancel);
        ControlReply reply = line.Workers is { } workers ? workers.Run(Call) : Call();
        CouncilAnswer? answer = null;
        incompatible =
            reply.Payload.Length == 0
                ? reply.Error == RumError.Incompatible
                : !AnswerCodec.TryDecode(reply.Payload, out answer);
        return answer;
    }

    /// <summary>What any answer says besides what was asked.</summary>
    private void Receive(CouncilAnswer answer)
    {
        if (answer is CommandAnswer)
            Names.NoteCommand(answer.Decree);
        if (_course.HearOf(answer.ViewDecree))
            _wake.Set();
        if (answer.Error == RumError.SessionExpired)
            Expire(answer.Message);
        else if (answer is CommandAnswer { Result: { Error: RumError.SessionExpired } result })
            Expire(result.Message);
    }

    private void AwaitView(ulong decree)
    {
        long began = MonotonicClock.NowNs,
            end = began + (long)Patience.TotalNanoseconds;
        lock (_viewGate)
        {
            while (_routedDecree < decree)
            {
                if (_ended || _stopping)
                    throw Ended();
                if (MonotonicClock.NowNs >= end)
                    end += WaitsForBusyCouncil(_client, began)
                        ? (long)Patience.TotalNanoseconds
                        : throw NoAnswer(incompatible: false);
                Monitor.Wait(_viewGate, CallTimeoutMax);
            }
        }
    }

    /// <inheritdoc/>
    public CouncilAnswer Query(CouncilRequest request) => Query(request, null);

    /// <summary>The same with a shorter timeout.</summary>
    public CouncilAnswer Query(CouncilRequest request, TimeSpan? patience)
    {
        CommandLines.Line line = _lines.Take(Session, patience, out RequestId id, out bool settles)
            ?? throw (_ended || _stopping ? Ended() : NoAnswer(incompatible: false));
        try
        {
            return AskOn(line, request, patience ?? Patience, out bool incompatible) ?? throw NoAnswer(incompatible);
        }
        finally
        {
            // No command was sent, so the slot stays as settled or unsettled as it was.
            _lines.Give(id, answered: !settles);
        }
    }

    /// <summary>Asks what needs no request id, while the control thread doesn't run.</summary>
    private CouncilAnswer? AskOnce(Command command, TimeSpan patience) =>
        TryAsk(new CommandRequest(default, command), patience);

    // Pauses before the command is sent again, and shows the progress. False: the wait has taken too long.
    private bool AwaitRecovery(string progress, long beganNs)
    {
        long now = MonotonicClock.NowNs;
        if (RecoveryTimeout > TimeSpan.Zero && now - beganNs >= (long)RecoveryTimeout.TotalNanoseconds)
            return false;
        (string said, long saidNs) = _recoveryNotice;
        if (said is null || now - saidNs >= (long)(progress == said ? SameNoticeEvery : NoticeEvery).TotalNanoseconds)
        {
            _recoveryNotice = (progress, now);
            Host.Say($"rum: {progress}");
        }
        Thread.Sleep(RecoveryPause);
        return true;
    }

    private void Expire(string why)
    {
        if (Interlocked.Exchange(ref _expiring, 1) != 0)
            return;
        if (why.Length > 0)
            EndedBecause = why;
        _ended = true;
        Expiring?.Invoke();
        // Its memory is unmapped now: who touches it ends, and can't say why.
        Host.Say($"rum: the session ended: {EndedBecause} Accessing remote memory now raises SIGSEGV or SIGBUS");
        _expired();
        _revoked = true;
        GiveUp();
        _wake.Set();
    }

    private CallException NoAnswer(bool incompatible)
    {
        string silos = _silos.Length == 0 ? _addresses() : TextOf(_silos);
        if (incompatible)
            return new(
                RumError.Incompatible,
                $"the silo at {silos} uses another protocol version than this program; upgrade both to "
                    + $"compatible versions."
            );
        if (ProcessKeys.Refusal is { } refusal)
            return new(RumError.Forbidden, refusal);
        if (_client.WantsKey)
            return new(
                RumError.Forbidden,
                $"the silos at {silos} require a key. Set {ProcessKeys.Variable} to a key file; 'rum "
                    + $"key tenant NAME' derives one from the cluster's root key."
            );
        return new(
            RumError.Unavailable,
            _client.WithoutCluster is { Count: > 0 } homeless
                ? $"the silos at {TextOf(homeless)} are running, but no cluster is initialized. For a "
                    + $"new cluster, run 'rum cluster init --data DIR' with the data directory of one silo, "
                    + $"then restart that silo."
                : $"no silo answers at {silos}. Is it running? 'rum silo run --dev' starts one on this "
                    + "machine; RUM_MACHINES or "
                    + (ClientOverrides.IsDotNet ? "RumClientOptions.Silos" : "rum_init's argument")
                    + $" selects others. {ProcessKeys.Hint}."
        );
    }

    // A thousand of them help nobody.
    private static string TextOf(IReadOnlyList<PeerAddress> silos) =>
        string.Join(", ", silos.Take(8).Select(UdpPeer.ToEndPoint)) + (silos.Count > 8 ? ", ..." : "");
}
