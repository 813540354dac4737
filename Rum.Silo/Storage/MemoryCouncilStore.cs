using Rum.Core.Council;
using Rum.Silo.Paxos;

namespace Rum.Silo.Storage;

/// <summary>A council without a disk (<c>rum silo run --dev</c>): the cluster ends with its process.</summary>
internal sealed class MemoryCouncilStore : ICouncilStore
{
    /// <summary>A newborn cluster, of this seat alone.</summary>
    public MemoryCouncilStore()
        : this(plane: null) { }

    internal MemoryCouncilStore(PlaneChoice? plane) =>
        Found = new PaxosDisk(0, CouncilStore.Newborn(plane, ClusterId, Generation, Seat), []);

    /// <inheritdoc/>
    public Guid ClusterId { get; } = Guid.CreateVersion7();

    /// <inheritdoc/>
    public uint Generation => 1;

    /// <inheritdoc/>
    public ulong Seat { get; } = CouncilStore.DrawSeat();

    /// <inheritdoc/>
    public ulong Start => 1;

    /// <inheritdoc/>
    public PaxosDisk Found { get; }

    /// <inheritdoc/>
    public long LogBytes => 0;

    /// <inheritdoc/>
    public void Append(IReadOnlyList<PaxosRecord> records)
    {
        // Nobody will read them.
    }

    /// <inheritdoc/>
    public void Replace(ulong decree, ReadOnlySpan<byte> state, IReadOnlyList<PaxosRecord> remainder)
    {
        // Nothing to shorten: no record was kept.
    }

    /// <inheritdoc/>
    public ICouncilStore Reopen() => throw new CouncilStoreException("a council without a disk cannot be reopened");

    /// <inheritdoc/>
    public void Dispose()
    {
        // Nothing to release.
    }
}
