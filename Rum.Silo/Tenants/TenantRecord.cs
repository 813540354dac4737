using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A tenant that has something, or a quota.</summary>
internal sealed class TenantRecord
{
    /// <summary>Empty where it has no quota.</summary>
    public string Name = "";

    public Quota Limits = Quota.Unlimited;

    /// <summary>
    /// Invariant: its sessions, its segments, and the bytes charged for those that aren't sparse, times their copies.
    /// </summary>
    public Quota Used;
}
