using Rum.Silo.Paxos;
using Rum.Silo.Storage;

namespace Rum.Cluster.Tests.Council;

/// <summary>A disk that a test fills.</summary>
public sealed class Disk
{
    public bool Full { get; set; }

    public bool WritesAllTheSame { get; set; }

    /// <summary>Whether it has room for the log as it is, but for no more.</summary>
    public bool Opens { get; set; }

    public int Openings { get; set; }

    public ulong Start { get; set; }
}

/// <summary>A seat's store on such a disk.</summary>
internal sealed class BrittleStore : ICouncilStore
{
    private readonly ICouncilStore _store;
    private readonly Disk _disk;

    public BrittleStore(ICouncilStore store, Disk disk) => (_store, _disk, disk.Start) = (store, disk, store.Start);

    public Guid ClusterId => _store.ClusterId;

    public uint Generation => _store.Generation;

    public ulong Seat => _store.Seat;

    public ulong Start => _store.Start;

    public PaxosDisk Found => _store.Found;

    public long LogBytes => _store.LogBytes;

    public void Append(IReadOnlyList<PaxosRecord> records)
    {
        if (!_disk.Full || _disk.WritesAllTheSame)
            _store.Append(records);
        Check();
    }

    public void Replace(ulong decree, ReadOnlySpan<byte> state, IReadOnlyList<PaxosRecord> remainder)
    {
        Check();
        _store.Replace(decree, state, remainder);
    }

    public ICouncilStore Reopen()
    {
        _disk.Openings++;
        if (!_disk.Opens)
            Check();
        return new BrittleStore(_store.Reopen(), _disk);
    }

    public void Dispose() => _store.Dispose();

    private void Check()
    {
        if (_disk.Full)
            throw new CouncilStoreException("no room for the log") { DiskFailed = true };
    }
}
