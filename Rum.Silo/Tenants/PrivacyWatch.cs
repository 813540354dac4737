using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// Gives the operators what they create, while the cluster requires keys. Until then a program without a key may have
/// created it, and must find it again when it has a tenant's.
/// </summary>
internal sealed class PrivacyWatch(SeatState seat)
{
    /// <summary>It follows a proposed level at once, so that a new cluster has no moment without it.</summary>
    public void Propose(List<Proposal> proposals)
    {
        bool requiresKeys =
            seat.Machine.Security == SecurityRule.AsStarted
                ? seat.RequiresKeys
                : seat.Machine.Security == SecurityRule.Require;
        bool wanted = requiresKeys && !seat.SharesOperatorData;
        if (
            wanted != seat.Machine.KeepsPrivate
            && (
                seat.Machine.Level >= FeatureLevel.V05
                || proposals.Exists(static it => it.Command is RaiseLevel { Level: >= FeatureLevel.V05 })
            )
        )
            proposals.Add(new Proposal(default, new KeepPrivate(wanted)));
    }
}
