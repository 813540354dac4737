using Rum.Core.Council;

namespace Rum.Silo.Control;

/// <summary>The segments' grains, which report changes to <see cref="NameWatchers.Notify"/>.</summary>
internal interface INameGrains
{
    /// <summary>Starts or renews this silo's subscription. Null: the grain did not answer in time.</summary>
    Task<NameNotice?> SubscribeAsync(WatchedName name, ulong atLeast);
}
