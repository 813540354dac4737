using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>Asks the council to admit a silo's process as a member.</summary>
internal sealed class Admission(Member self, ICouncil council)
{
    /// <summary>Returns the silo's number; null if it was drained, and has left for good.</summary>
    /// <param name="served">The view of an earlier membership of this process, if it had one.</param>
    /// <param name="heartbeat">Tells the leader this silo's version, which it must know before a join.</param>
    /// <param name="stop">Cancels it.</param>
    /// <exception cref="SiloStartException">This process can never join.</exception>
    public async Task<SiloId?> JoinAsync(ClusterView? served, SiloHeartbeat heartbeat, CancellationToken stop)
    {
        if (served is null)
            await RequireSupportedReleaseAsync(stop);
        else
            await RequireSameClusterAsync(served, stop);
        Result result;
        try
        {
            result = await AskAsync(heartbeat, stop);
        }
        catch (CouncilRefusedException e) when (e.Error == RumError.Incompatible)
        {
            // A leader that was elected between the two requests has not seen the first.
            result = await AskAsync(heartbeat, stop);
        }
        if (result is JoinResult { Error: RumError.None } joined)
            return joined.Silo;
        return await WasDrainedAsync(stop)
            ? null
            : throw new SiloStartException($"another process has replaced silo {self.Name}: {result.Message}");
    }

    private async Task<Result> AskAsync(SiloHeartbeat heartbeat, CancellationToken stop)
    {
        await council.AskAsync(heartbeat, stop);
        return await council.ReportAsync(new Join(self), stop);
    }

    // Silos of this release raise an older level by themselves.
    private async Task RequireSupportedReleaseAsync(CancellationToken stop)
    {
        CouncilAnswer answer = await council.AskAsync(new Describe(), stop);
        if (
            answer.IsUnreadable
            || (
                answer is StatusAnswer { Status.Details: { Level: < FeatureLevel.V04 } details }
                && details.Silos.Values.Any(static silo => silo.Level < FeatureLevel.V05)
            )
        )
            throw new SiloStartException($"the cluster has not been upgraded to 0.4.0. {FeatureLevel.UpgradeStep}.");
    }

    // Another cluster may have given the numbers of this silo's segments to its own.
    private async Task RequireSameClusterAsync(ClusterView served, CancellationToken stop)
    {
        if (await FetchViewAsync(stop) is { } now && now.ClusterId != served.ClusterId)
            throw new SiloStartException(
                $"the other silos now belong to cluster {now.ClusterId}, but this silo stores pages of "
                    + $"cluster {served.ClusterId}, which no longer exists. Restart it to join them "
                    + "without those pages."
            );
    }

    // A replaced process is not a member any more, or another one has its address.
    private async Task<bool> WasDrainedAsync(CancellationToken stop) =>
        await FetchViewAsync(stop) is { Members: var members }
        && members.Any(member => member.Incarnation == self.Incarnation && member.State == MemberState.Left)
        && !members.Any(member => member.Endpoint == self.Endpoint && member.State != MemberState.Left);

    private async Task<ClusterView?> FetchViewAsync(CancellationToken stop) =>
        (await council.AskAsync(new GetView(0), stop) as ViewAnswer)?.View;
}
