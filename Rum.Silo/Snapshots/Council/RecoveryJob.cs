using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>A shard in a job.</summary>
/// <param name="Epoch">Its epoch when the job began.</param>
/// <param name="Loader">The silo that gets a lost shard; 0 for a served one, on which all replicas work.</param>
/// <param name="Bytes">Capacity that is reserved on the loader.</param>
internal readonly record struct JobShard(uint Epoch, SiloId Loader, long Bytes);

/// <summary>A segment in a job; see <see cref="DutySegment"/>.</summary>
internal sealed class JobEntry(ulong snapshot, ExtentRuns load, ExtentRuns compare)
{
    public ulong Snapshot => snapshot;

    public ExtentRuns Load => load;

    public ExtentRuns Compare => compare;

    /// <summary>Whether a blocked segment can be opened again once the job has marked its extents lost.</summary>
    public bool Releases { get; init; }

    /// <summary>The worst failure that a silo reported.</summary>
    public RecoveryVerdict Failure { get; set; }
}

/// <summary>The work that the silos do for one recovery. One log entry commits all of it.</summary>
internal sealed class RecoveryJob(ulong id)
{
    /// <summary>The index of the log entry that began it.</summary>
    public ulong Id => id;

    public SortedDictionary<ushort, JobShard> Shards { get; } = [];

    /// <summary>The silos that work on it, and their progress.</summary>
    public SortedDictionary<ushort, (Incarnation Incarnation, byte Percent)> Silos { get; } = [];

    /// <summary>Silos that were unavailable when it began. Their disks are not read.</summary>
    public SortedSet<ushort> Absent { get; } = [];

    public SortedDictionary<ulong, JobEntry> Entries { get; } = [];

    public int Percent => Silos.Count == 0 ? 100 : Silos.Values.Sum(static silo => silo.Percent) / Silos.Count;

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)Shards.Count);
        foreach ((ushort index, JobShard shard) in Shards)
        {
            to.U16(index);
            to.U32(shard.Epoch);
            to.U16(shard.Loader.Value);
            to.I64(shard.Bytes);
        }
        to.U32((uint)Silos.Count);
        foreach ((ushort silo, (Incarnation incarnation, byte percent)) in Silos)
        {
            to.Put(new SiloLife(new SiloId(silo), incarnation), Shapes.Life);
            to.U8(percent);
        }
        to.U32((uint)Absent.Count);
        foreach (ushort silo in Absent)
            to.U16(silo);
        to.U32((uint)Entries.Count);
        foreach ((ulong segment, JobEntry entry) in Entries)
        {
            to.U64(segment);
            to.U64(entry.Snapshot);
            entry.Load.Write(ref to);
            entry.Compare.Write(ref to);
            to.Bool(entry.Releases);
            to.U8((byte)entry.Failure);
        }
    }

    public static RecoveryJob Read(ulong id, ref SpanReader from)
    {
        var job = new RecoveryJob(id);
        for (int left = from.Count(16); left > 0; left--)
            job.Shards[from.U16()] = new JobShard(from.U32(), new SiloId(from.U16()), from.I64());
        for (int left = from.Count(11); left > 0; left--)
        {
            SiloLife silo = from.Get(Shapes.Life);
            job.Silos[silo.Silo.Value] = (silo.Incarnation, from.UpTo(100));
        }
        for (int left = from.Count(2); left > 0; left--)
            job.Absent.Add(from.U16());
        long extents = Layout.ExtentsFor(Layout.MaxSegmentSize);
        for (int left = from.Count(26); left > 0 && !from.Failed; left--)
        {
            (ulong segment, ulong snapshot) = (from.U64(), from.U64());
            ExtentRuns.TryRead(ref from, extents, out ExtentRuns load);
            ExtentRuns.TryRead(ref from, extents, out ExtentRuns compare);
            job.Entries[segment] = new JobEntry(snapshot, load, compare)
            {
                Releases = from.Bool(),
                Failure = (RecoveryVerdict)from.UpTo((byte)RecoveryVerdict.Newer),
            };
        }
        return job;
    }
}
