namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// The queues of a port that one thread uses. It receives on every <paramref name="Step"/>th from
/// <paramref name="First"/> on, and sends on <paramref name="First"/>, or on all if it is the only one.
/// </summary>
internal readonly record struct QueueShare(ushort First, int Step)
{
    public static QueueShare All => new(0, 1);
}
