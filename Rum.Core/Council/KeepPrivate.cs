namespace Rum.Core.Council;

/// <summary>
/// Whether new segments that are no tenant's belong to the operators, or have no owner. Only the leader proposes it.
/// </summary>
internal sealed record KeepPrivate(bool On) : Command
{
    internal override int RequiredLevel => FeatureLevel.V05;
}
