using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;
using Rum.Silo;
using Rum.Silo.Council;

namespace Rum.Grains.Maps;

/// <summary>
/// The session in which a silo opens the map segments of one tenant, so that they are the tenant's and count against
/// its quota. Its lease is short, because another silo can open them only once it has ended. Any thread.
/// </summary>
internal sealed class TenantSession(SiloNode node, GrainCouncil council)
{
    private const int LeaseMs = 1500;
    private const int CommandPatienceMs = 10_000;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly LeasedSession _session = new(
        (request, stop) => council.AskAsync(request).WaitAsync(stop),
        LeaseMs
    );
    private readonly SemaphoreSlim _commands = new(1);

    public SessionId Id => _session.Id;

    public bool HasEnded => _session.Ended.IsCancellationRequested;

    public bool IsLeased => _session.IsLeased;

    /// <exception cref="MapFailure">The council refused, or did not answer.</exception>
    public static async Task<TenantSession> OpenAsync(SiloNode node, GrainCouncil council, PartitionId of)
    {
        var opened = new TenantSession(node, council);
        string name = HeldSession.MapServerPrefix + node.Settings.Self;
        Result result = await opened._session.OpenAsync(name, of.Tenant, of.Owner, default).ConfigureAwait(false);
        return result.Error == RumError.None ? opened : throw FailureOf(result);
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
            CommandRequest request = _session.RequestFor(command);
            var answer = new CouncilAnswer(RumError.SessionExpired, $"{Id} has ended", 0, 0);
            for (
                long endMs = Environment.TickCount64 + CommandPatienceMs;
                !HasEnded && Environment.TickCount64 < endMs;

            )
            {
                if (answer is not CommandAnswer)
                    answer = await _session.TryAskAsync(request, default).ConfigureAwait(false);
                if (answer is CommandAnswer && node.Membership.Map?.Decree >= answer.ViewDecree)
                    break;
                node.Membership.News();
                await Task.Delay(Pause).ConfigureAwait(false);
            }
            if (answer is not CommandAnswer { Result.Error: not RumError.SessionExpired })
                _ = EndAsync();
            return LeasedSession.ResultOf(answer);
        }
        finally
        {
            _commands.Release();
        }
    }

    /// <inheritdoc cref="LeasedSession.CloseAsync"/>
    public Task EndAsync() => _session.CloseAsync();
}
