using Orleans.Configuration;
using Orleans.Runtime;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.Council;

namespace Rum.Cli.Planes;

/// <summary>
/// Keeps a silo out of a membership table in which silos of another cluster of RUM are: Orleans would make one cluster
/// of both, and a program of one would get the other's segments. Who is in the table and not in this silo's view is
/// asked whose it is; who doesn't answer is no silo of RUM, or is gone.
/// </summary>
internal sealed class ForeignSilos(SiloNode node, IMembershipTable table, ILocalSiloDetails self)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        // The table is open by then, and this silo isn't in it yet.
        lifecycle.Subscribe(nameof(ForeignSilos), ServiceLifecycleStage.AfterRuntimeGrainServices - 1, RefuseAsync);

    private async Task RefuseAsync(CancellationToken cancellation)
    {
        ClusterView view = node.Membership.Map!.View;
        HashSet<(string, string)> own = [.. view.Members.Select(m => (m.Name, m.Endpoint))];
        MembershipTableData data = await table.ReadAllAsync(cancellation);
        IEnumerable<SiloAddress> strangers = data
            .Members.Select(m => m.Item1)
            .Where(m =>
                m.Status is SiloStatus.Joining or SiloStatus.Active
                && !m.SiloAddress.Endpoint.Equals(self.SiloAddress.Endpoint)
            )
            .Where(m => !own.Contains((m.SiloName, m.SiloAddress.Endpoint.ToString())))
            .Select(m => m.SiloAddress);
        Guid?[] clusters = await Task.WhenAll(strangers.Select(s => ClusterOfAsync(s, cancellation)));
        if (clusters.FirstOrDefault(c => c is not null && c != view.ClusterId) is not { } other)
            return;
        throw new OrleansConfigurationException(
            $"the membership table contains silos of another RUM cluster ({other}; this one is "
                + $"{view.ClusterId}). Give each cluster its own database with --connection (Redis: "
                + $"host:port,defaultDatabase=1)"
        );
    }

    private static async Task<Guid?> ClusterOfAsync(SiloAddress silo, CancellationToken cancellation)
    {
        using var council = new RemoteCouncil(silo.Endpoint, Patience);
        try
        {
            return await council.AskAsync(new GetView(0), cancellation) is ViewAnswer { View: { } view }
                ? view.ClusterId
                : null;
        }
        catch (CouncilUnreachableException)
        {
            return null;
        }
    }
}
