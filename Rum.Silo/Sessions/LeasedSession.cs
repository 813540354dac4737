using System.Buffers.Binary;
using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// A session for managed code that has no pager, such as a restore or a map's server. It numbers requests, and renews
/// its lease until it ends. Any thread.
/// </summary>
/// <param name="ask">Asks the council. It may throw <see cref="CouncilUnreachableException"/>.</param>
/// <param name="leaseMs">How long the session outlives its last heartbeat.</param>
internal sealed class LeasedSession(Func<CouncilRequest, CancellationToken, Task<CouncilAnswer>> ask, int leaseMs)
{
    private readonly CancellationTokenSource _ended = new();
    private Task _renewals = Task.CompletedTask;
    private long _leasedUntilMs;
    private uint _counter;

    public SessionId Id { get; private set; }

    /// <summary>Cancelled when it has expired or is being closed.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>The council ends no session within one lease of a heartbeat that it has answered.</summary>
    public bool IsLeased =>
        !_ended.IsCancellationRequested && Environment.TickCount64 < Volatile.Read(ref _leasedUntilMs);

    /// <summary>A command's result, or why the council did not decide it.</summary>
    public static Result ResultOf(CouncilAnswer answer) =>
        (answer as CommandAnswer)?.Result ?? new Result(answer.Error, answer.Message, answer.Decree);

    /// <summary>Opens it, unless the result is an error.</summary>
    public async Task<Result> OpenAsync(string name, string tenant, KeyOwner owner, CancellationToken stop)
    {
        UInt128 nonce = BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16));
        var open = new OpenSession(nonce, tenant, name, leaseMs) { Owner = owner };
        Result result = ResultOf(await ask(RequestFor(open), stop).ConfigureAwait(false));
        if (result is SessionResult { Error: RumError.None } opened)
        {
            Id = opened.Session;
            _renewals = RenewAsync(opened.LeaseMs);
        }
        return result;
    }

    /// <summary>A request that is decided once, however often it is sent. One may be under way at a time.</summary>
    public CommandRequest RequestFor(Command command) =>
        new(command.Speaker.Value == 0 ? default : new RequestId(Id, 0, ++_counter), command);

    /// <summary>Releases all that it holds. If the council does not answer, the lease does that.</summary>
    public async Task CloseAsync()
    {
        if (_ended.IsCancellationRequested)
            return;
        await _ended.CancelAsync().ConfigureAwait(false);
        await _renewals.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await TryAskAsync(new CommandRequest(default, new CloseSession(Id)), default).ConfigureAwait(false);
    }

    /// <summary>An unreachable council is an answer with the error Unavailable.</summary>
    public async Task<CouncilAnswer> TryAskAsync(CouncilRequest request, CancellationToken stop)
    {
        try
        {
            return await ask(request, stop).ConfigureAwait(false);
        }
        catch (CouncilUnreachableException e)
        {
            return new CouncilAnswer(RumError.Unavailable, e.Message, 0, 0);
        }
    }

    // It goes on through an election, because the next leader gives every session a full lease.
    private async Task RenewAsync(int grantedMs)
    {
        while (true)
        {
            // A tenth allows for clocks that run at different rates.
            long trustedUntilMs = Environment.TickCount64 + (grantedMs * 9L / 10);
            RumError error = (await TryAskAsync(new Heartbeat(Id), Ended).ConfigureAwait(false)).Error;
            if (error == RumError.None)
                Volatile.Write(ref _leasedUntilMs, trustedUntilMs);
            else if (error == RumError.SessionExpired)
                await _ended.CancelAsync().ConfigureAwait(false);
            await Task.Delay(grantedMs / 4, Ended).ConfigureAwait(false);
        }
    }
}
