using System.Buffers.Binary;
using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;
using Rum.Silo;

namespace Rum.Grains.Maps;

/// <summary>
/// The session in which a silo opens the map segments of one tenant, so that they are the tenant's and count against
/// its quota. Its lease is short, because another silo can open them only once it has ended. Any thread.
/// </summary>
internal sealed class TenantSession
{
    private const int LeaseMs = 1500;

    // Allows for clocks that run at different rates.
    private const int TrustedMs = LeaseMs * 9 / 10;
    private const int CommandPatienceMs = 10_000;
    private static readonly TimeSpan BeatInterval = TimeSpan.FromMilliseconds(LeaseMs / 4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly SiloNode _node;
    private readonly GrainCouncil _council;
    private readonly SemaphoreSlim _commands = new(1);
    private volatile bool _ended;
    private long _leasedUntilMs;
    private uint _counter;

    private TenantSession(SiloNode node, GrainCouncil council, SessionId id) =>
        (_node, _council, Id) = (node, council, id);

    public SessionId Id { get; }

    public bool HasEnded => _ended;

    /// <summary>The council ends no session within one lease of a heartbeat that it has answered.</summary>
    public bool IsLeased => !_ended && Environment.TickCount64 < Volatile.Read(ref _leasedUntilMs);

    /// <exception cref="MapFailure">The council refused, or did not answer.</exception>
    public static async Task<TenantSession> OpenAsync(SiloNode node, GrainCouncil council, PartitionId of)
    {
        UInt128 nonce = BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16));
        string name = HeldSession.MapServerPrefix + node.Settings.Self;
        var open = new CommandRequest(default, new OpenSession(nonce, of.Tenant, name, LeaseMs) { Owner = of.Owner });
        Result result = ResultOf(await council.AskAsync(open).ConfigureAwait(false));
        if (result is not SessionResult { Error: RumError.None } opened)
            throw FailureOf(result);
        var session = new TenantSession(node, council, opened.Session);
        _ = session.BeatAsync();
        return session;
    }

    public static MapFailure FailureOf(Result refusal) =>
        new(
            refusal.Error switch
            {
                RumError.OutOfMemory => MapStatus.OutOfMemory,
                RumError.Forbidden => MapStatus.Forbidden,
                _ => MapStatus.Unavailable,
            },
            refusal.Message
        );

    /// <summary>
    /// Has a command decided, and waits for the view that goes with it. If the outcome stays unknown the session ends,
    /// because it might hold a segment that nothing would close.
    /// </summary>
    public async Task<Result> DecideAsync(Command command)
    {
        await _commands.WaitAsync().ConfigureAwait(false);
        try
        {
            var request = new CommandRequest(new RequestId(Id, 0, ++_counter), command);
            var answer = new CouncilAnswer(RumError.SessionExpired, $"{Id} has ended", 0, 0);
            for (long endMs = Environment.TickCount64 + CommandPatienceMs; !_ended && Environment.TickCount64 < endMs; )
            {
                if (answer is not CommandAnswer)
                    answer = await _council.AskAsync(request).ConfigureAwait(false);
                if (answer is CommandAnswer && _node.Membership.Map?.Decree >= answer.ViewDecree)
                    break;
                _node.Membership.News();
                await Task.Delay(Pause).ConfigureAwait(false);
            }
            if (answer is not CommandAnswer { Result.Error: not RumError.SessionExpired })
                _ = EndAsync();
            return ResultOf(answer);
        }
        finally
        {
            _commands.Release();
        }
    }

    /// <summary>Releases all of its segments. If the council does not answer, the lease does that.</summary>
    public Task EndAsync() =>
        Interlocked.Exchange(ref _ended, true)
            ? Task.CompletedTask
            : _council.AskAsync(new CommandRequest(default, new CloseSession(Id)));

    private static Result ResultOf(CouncilAnswer answer) =>
        (answer as CommandAnswer)?.Result ?? new Result(answer.Error, answer.Message, answer.Decree);

    private async Task BeatAsync()
    {
        while (!_ended)
        {
            long askedMs = Environment.TickCount64;
            RumError error = (await _council.AskAsync(new Heartbeat(Id)).ConfigureAwait(false)).Error;
            if (error == RumError.None)
                Volatile.Write(ref _leasedUntilMs, askedMs + TrustedMs);
            else if (error == RumError.SessionExpired)
                _ended = true;
            await Task.Delay(BeatInterval).ConfigureAwait(false);
        }
    }
}
