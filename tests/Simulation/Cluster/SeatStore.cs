using Rum.Silo.Paxos;
using Rum.Silo.Storage;

namespace Rum.Simulation.Cluster;

/// <summary>
/// A seat's disk as its process has it open: what is written is durable when <see cref="Sync"/> is called; each write
/// is there whole or not at all after a crash before that.
/// </summary>
internal sealed class SeatStore(SeatDisk seat, Random random) : ICouncilStore
{
    // A log is replaced after megabytes: here after dozens of records.
    private const long RecordBytes = 64 << 10;

    private readonly List<Action> _writes = [];

    /// <summary>Whether the disk takes nothing now.</summary>
    public required Func<bool> IsFull { get; init; }

    /// <summary>Opens the disk anew.</summary>
    public required Func<SeatStore> Opens { get; init; }

    public Guid ClusterId => seat.ClusterId;

    public uint Generation => seat.Generation;

    public ulong Seat => seat.Seat;

    public ulong Start { get; } = ++seat.Disk.Starts;

    public PaxosDisk Found { get; } = seat.Disk.Read();

    public long LogBytes => seat.Disk.Records * RecordBytes;

    public void Append(IReadOnlyList<PaxosRecord> records)
    {
        PaxosRecord[] kept = [.. records];
        Write(() => Array.ForEach(kept, seat.Disk.Append));
    }

    public void Replace(ulong decree, ReadOnlySpan<byte> state, IReadOnlyList<PaxosRecord> remainder)
    {
        byte[] its = state.ToArray();
        Write(() => seat.Disk.Replace(decree, its, remainder));
    }

    public ICouncilStore Reopen() => IsFull() ? throw Full() : Opens();

    /// <summary>What was written is durable.</summary>
    public void Sync()
    {
        foreach (Action write in _writes)
            write();
        _writes.Clear();
    }

    /// <summary>The process ends: of what it wrote last the first parts may be there.</summary>
    public void Crash()
    {
        foreach (Action write in _writes.Take(random.Next(_writes.Count + 1)))
            write();
        _writes.Clear();
    }

    public void Dispose()
    {
        // The disk stays.
    }

    private static CouncilStoreException Full() => new("the disk is full") { DiskFailed = true };

    // What could not be written, or not be synced, may be there all the same.
    private void Write(Action write)
    {
        _writes.Add(write);
        if (!IsFull())
            return;
        Crash();
        throw Full();
    }
}
