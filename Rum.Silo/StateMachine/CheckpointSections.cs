namespace Rum.Silo.StateMachine;

/// <summary>
/// The optional sections of a checkpoint. Their sum is added to its version number, so a build refuses exactly those
/// checkpoints that hold something it does not know.
/// </summary>
[Flags]
internal enum CheckpointSections
{
    None = 0,
    Restore = 1,

    /// <summary>No bytes of its own: session or segment numbers carry tenant numbers.</summary>
    TenantNumbers = 2,
    Quotas = 4,
    Security = 8,

    /// <summary>The feature level, and the tables that the levels up to it added.</summary>
    Level = 16,

    /// <summary>The choice of control plane, and Orleans' membership table.</summary>
    Plane = 32,

    /// <summary>No bytes of its own: the cluster's number of copies is still to rise to two.</summary>
    RisingCopies = 64,

    /// <summary>Lost and recovered segments, and the running recovery job.</summary>
    Recovery = 128,
    All = Restore | TenantNumbers | Quotas | Security | Level | Plane | RisingCopies | Recovery,
}
