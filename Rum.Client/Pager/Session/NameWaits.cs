using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// Waits for changes of names. Each wait has a socket of its own, so it delays no command. Any thread.
/// </summary>
/// <param name="throwIfEnded">Throws once the session has ended.</param>
internal sealed class NameWaits(ICouncilSession session, Func<ControlClient> open, Action throwIfEnded) : IDisposable
{
    private const int WaitsMax = 256;
    private const int IdleMax = 8;

    private readonly Workers? _workers = Workers.Current;
    private readonly Lock _gate = new();
    private readonly Stack<ControlClient> _idle = new();

    // Silos learn of a change at different times. No result is older than this process's last command, or than an
    // earlier result for the same name; names share these log indexes by their hash.
    private readonly ulong[] _seen = new ulong[WaitsMax];
    private ulong _committed;
    private int _waits;
    private bool _isDisposed;

    /// <summary>A command of this process was committed at a log index.</summary>
    public void NoteCommand(ulong decree) => Raise(ref _committed, decree);

    /// <summary>Returns the state once it differs from the known one. Throws <see cref="CallException"/>.</summary>
    /// <param name="seconds">Negative for no limit.</param>
    /// <param name="isCancelled">Ends the wait as its timeout does.</param>
    public NameState Wait(UInt128 key, NameState known, double seconds, Func<bool> isCancelled)
    {
        if (double.IsNaN(seconds))
            throw new CallException(RumError.InvalidArgument, "the timeout is not a number; pass -1 for no limit.");
        long endNs = seconds < 0 ? long.MaxValue : (long)(MonotonicClock.NowNs + (seconds * 1e9));
        try
        {
            if (Interlocked.Increment(ref _waits) > WaitsMax)
                throw new CallException(
                    RumError.InvalidArgument,
                    $"a process can wait for at most {WaitsMax} changes at a time; let threads share a wait."
                );
            return (_workers is null ? Run() : _workers.Run(Run))
                ?? throw new CallException(RumError.Timeout, "the name did not change before the timeout.");
        }
        finally
        {
            Interlocked.Decrement(ref _waits);
        }

        NameState? Run()
        {
            ControlClient client = Rent();
            try
            {
                return Follow(client, key, known, endNs, isCancelled);
            }
            finally
            {
                Return(client);
            }
        }
    }

    public void Dispose()
    {
        using Lock.Scope held = _gate.EnterScope();
        _isDisposed = true;
        while (_idle.TryPop(out ControlClient? client))
            client.Dispose();
    }

    private NameState? Follow(ControlClient client, UInt128 key, NameState known, long endNs, Func<bool> isCancelled)
    {
        ref ulong seen = ref _seen[(int)(key % WaitsMax)];
        var watch = new WatchName(
            session.Session,
            key,
            Math.Max(Volatile.Read(ref seen), Volatile.Read(ref _committed))
        );
        byte[] request = new byte[RequestCodec.BytesMax];
        request = request[..RequestCodec.Encode(request, watch)];
        // While a subscription is unanswered, there is no time to renew it.
        long? renewNs = 0;
        ulong newest = 0;
        while (!isCancelled() && (newest == 0 || MonotonicClock.NowNs < endNs))
        {
            throwIfEnded();
            if (MonotonicClock.NowNs >= renewNs)
            {
                client.Follow(ControlClient.PeersOf(session.View.Members));
                client.Begin(session.Session, request, CouncilSession.Patience);
                renewNs = null;
            }
            if (!(renewNs is null ? client.TryEnd(request, out ControlReply reply) : client.TryTakeFurther(out reply)))
            {
                client.Wait((renewNs is { } due ? Math.Min(due, endNs) : client.NextDeadlineNs) - MonotonicClock.NowNs);
                continue;
            }
            // A late answer of a silo that was tried before.
            if (reply.Error == RumError.NotLeader)
                continue;
            renewNs ??= MonotonicClock.NowNs + (long)WatchName.RenewEvery.TotalNanoseconds;
            (NameState state, ulong decree) = Read(reply);
            if (decree < newest)
                continue;
            Raise(ref seen, newest = decree);
            if (state != known)
                return state;
        }
        return null;
    }

    private static NameNotice Read(ControlReply reply) =>
        (AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer) ? answer : null) switch
        {
            NamesAnswer { States: [{ Refusal: RumError.None } state] } it => new NameNotice(state, it.Decree),
            NamesAnswer { States: [{ Refusal: RumError.Forbidden }] } => throw new CallException(
                RumError.Forbidden,
                "the grant of this name was revoked, or its segment is another tenant's. Ask its owner for a grant."
            ),
            NamesAnswer => throw new CallException(
                RumError.InvalidArgument,
                "several tenants have a segment with this name; watch it with the key of its tenant."
            ),
            null => throw new CallException(
                RumError.Unavailable,
                $"no silo that reaches the council answered for {CouncilSession.Patience.TotalSeconds} s. "
                    + "Check rum status, and wait again with the same state."
            ),
            var other => throw new CallException(other.Error, other.Message),
        };

    private void Raise(ref ulong index, ulong decree)
    {
        lock (_gate)
            index = Math.Max(index, decree);
    }

    private ControlClient Rent()
    {
        lock (_gate)
        {
            if (_idle.TryPop(out ControlClient? idle))
                return idle;
        }
        ControlClient client = open();
        client.Generation = session.View.FrameGeneration;
        // Programs spread over the silos.
        PeerAddress[] silos = ControlClient.PeersOf(
            session.View.Members.Where(static it => it.State == MemberState.Up)
        );
        if (silos.Length > 0)
            client.TurnTo(silos[session.Session.Value % (ulong)silos.Length]);
        return client;
    }

    private void Return(ControlClient client)
    {
        using Lock.Scope held = _gate.EnterScope();
        if (_isDisposed || _idle.Count == IdleMax)
            client.Dispose();
        else
            _idle.Push(client);
    }
}
