using Microsoft.Extensions.DependencyInjection;
using Rum.Grains.Placement;
using Rum.Silo;

namespace Rum.Grains.Sessions;

/// <summary>
/// Offers the session grains to the leader while this Orleans host runs, and migrates them before it stops. A drained
/// silo that holds little stops before its grains have noticed the drain.
/// </summary>
internal sealed class SessionHosting(
    SiloNode node,
    SessionReader reader,
    SessionHomes homes,
    SessionMover mover,
    LocalGrains local
) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan MigrationPatience = TimeSpan.FromSeconds(2);

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<SessionHomes>();
        services.AddSingleton<SessionReviewer>();
        services.AddSingleton<SessionReader>();
        services.AddSingleton<SessionMover>();
        services.AddGrainService<SessionCensus>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SessionHosting>();
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(SessionHosting), ServiceLifecycleStage.Active + 1, StartAsync, StopAsync);

    private Task StartAsync(CancellationToken cancellation)
    {
        node.Plane.Offer(reader);
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        node.Plane.Withdraw(reader);
        homes.IsLeaving = true;
        if (cancellation.IsCancellationRequested)
            return;
        List<Task> leaving = [];
        foreach ((_, IRingGrain grain) in local.All)
        {
            // Only statistics would be lost. The leader can restore the rest.
            if (grain is SessionGrain { Track: not null } it && homes.Find(it.Session) is { } home)
                leaving.Add(mover.MoveAsync(it, home.Address));
        }
        await Task.WhenAll(leaving)
            .WaitAsync(MigrationPatience, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
