using Rum.Core;

namespace Rum;

/// <summary>Keeps one version of a <see cref="RumFollower"/> open until it is disposed. Any thread.</summary>
public sealed class RumVersionLease : IDisposable
{
    private readonly RumSegment _segment;
    private UseGate? _leases;

    internal RumVersionLease(RumSegment segment, UseGate entered) => (_segment, _leases) = (segment, entered);

    /// <summary>The version's bytes. Other leases share this handle, so do not dispose it.</summary>
    public RumSegment Segment =>
        _leases is null ? throw new ObjectDisposedException(nameof(RumVersionLease)) : _segment;

    /// <summary>The number that <see cref="RumDraft.PublishAsync"/> returned.</summary>
    public ulong Version => _segment.Id.Value;

    /// <summary>Lets go of the version. Dispose its pins first.</summary>
    public void Dispose() => Interlocked.Exchange(ref _leases, null)?.Exit();
}
