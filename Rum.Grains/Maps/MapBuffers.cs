namespace Rum.Grains.Maps;

/// <summary>
/// Bounds the requests and replies that a silo holds for all clients of maps to 128 MiB. The parts are separate to rule
/// out a deadlock: requests wait for <see cref="LargeReplies"/>, whose holders wait for no other part. Any thread.
/// </summary>
internal sealed class MapBuffers
{
    public const int PartBytes = 32 << 20;

    /// <summary>Small requests together with their replies, which therefore do not queue behind large values.</summary>
    public BufferBudget Small { get; } = new(PartBytes);

    public BufferBudget LargeRequests { get; } = new(PartBytes);

    public BufferBudget LargeReplies { get; } = new(PartBytes);

    /// <summary>Grain calls, which any number of silos may send. Orleans has read them, so they cannot wait.</summary>
    public BufferBudget Forwarded { get; } = new(PartBytes);

    public GarbageThrottle Garbage { get; } = new();

    public bool HasWaiters => Small.HasWaiters || LargeRequests.HasWaiters || LargeReplies.HasWaiters;
}
