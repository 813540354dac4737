using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots.Recovery;

/// <summary>
/// Carries out a silo's share of one recovery job. A problem with one segment becomes a verdict on that segment. An
/// <see cref="IOException"/> that leaves <see cref="RunAsync"/> means that the job must be planned again.
/// </summary>
/// <param name="progress">Called often with a percentage.</param>
/// <param name="fellBack">Told why a first copy was passed over, once for each reason.</param>
internal sealed class JobRun(
    RecoveryDutyAnswer duty,
    JobSources sources,
    PoolLoader pool,
    TimeProvider time,
    Func<int, ValueTask> progress,
    Action<string> fellBack
)
{
    private const int ReasonsMax = 20;

    private readonly Dictionary<ShardId, DutyShard> _shards = duty.Shards.ToDictionary(static it => it.Shard);
    private readonly BlockPipeline _pipeline = new(pool, time);
    private readonly PageBlock _scratch = new();
    private readonly List<(RecoveryVerdict Verdict, string Reason, SegmentId Segment)> _failures = [];
    private readonly HashSet<string> _reasons = [];
    private long _total;

    /// <summary>Pages loaded so far.</summary>
    public long Pages { get; private set; }

    public IEnumerable<IGrouping<(RecoveryVerdict Verdict, string Reason), SegmentId>> Failures =>
        _failures.GroupBy(static it => (it.Verdict, it.Reason), static it => it.Segment);

    public async Task RunAsync(CancellationToken stop)
    {
        foreach (DutySegment work in duty.Segments.Where(static it => it.Snapshot != 0))
            _total += await CountPagesAsync(work, stop);
        try
        {
            foreach (DutySegment work in duty.Segments)
            {
                if (work.Snapshot == 0)
                    await MarkAsync(work);
                else if (await RecoverAsync(work, stop) is ({ } verdict, { } reason))
                    _failures.Add((verdict, reason, work.Segment.Id));
                await ReportAsync();
            }
        }
        finally
        {
            await _pipeline.AbandonAsync();
        }
    }

    private async Task MarkAsync(DutySegment work)
    {
        foreach (JobExtent[] extents in Own(work, work.Load).Chunk(PoolLoader.ExtentsMax))
        {
            if (!await pool.MarkLostAsync(work, extents))
                throw new IOException("the silo has no memory to mark the lost extents; free some lost segments");
        }
    }

    private async Task<(RecoveryVerdict, string)?> RecoverAsync(DutySegment work, CancellationToken stop)
    {
        JobExtent[] load = [.. Own(work, work.Load)],
            compare = [.. Own(work, work.Compare)];
        try
        {
            // Before the comparison, so that no write can follow it.
            if (work.Load.Count > 0 && load.Length + compare.Length > 0 && !await pool.FenceAsync(work))
                throw new PoolFullException();
            if (!await EqualsSnapshotAsync(work, compare, stop))
                return (RecoveryVerdict.Newer, "");
            foreach (JobExtent[] extents in load.Chunk(PoolLoader.ExtentsMax))
                await pool.ClearAsync(work, extents);
            foreach (JobExtent extent in load)
                await FromAnyCopyAsync(work, extent, (part, again) => LoadAsync(work, extent, part, again, stop), stop);
            await _pipeline.DrainAsync();
            return null;
        }
        catch (Exception e) when (e is SnapshotFileException or PoolFullException)
        {
            await _pipeline.AbandonAsync();
            return (e is PoolFullException ? RecoveryVerdict.NoMemory : RecoveryVerdict.Unreadable, e.Message);
        }
    }

    private async Task<bool> EqualsSnapshotAsync(DutySegment work, JobExtent[] extents, CancellationToken stop)
    {
        // A digest of a full extent takes the server's thread some 100 us.
        foreach (JobExtent[] few in extents.Chunk(16))
        {
            ulong[] held = await pool.DigestAsync(work, few);
            for (int i = 0; i < few.Length; i++)
            {
                (ulong segment, uint number) = (work.SavedId.Value, few[i].Number);
                ulong saved = 0;
                await FromAnyCopyAsync(
                    work,
                    few[i],
                    async (part, _) => saved = await part.DigestAsync(segment, number, _scratch, stop),
                    stop
                );
                if (saved != held[i])
                    return false;
            }
        }
        return true;
    }

    private async Task LoadAsync(DutySegment work, JobExtent extent, SavedPart part, bool again, CancellationToken stop)
    {
        if (again)
        {
            // Two copies may differ in unacknowledged writes, so an extent is never put together from both.
            await _pipeline.DrainAsync();
            await pool.ClearAsync(work, [extent]);
        }
        (ulong segment, uint number) = (work.SavedId.Value, extent.Number);
        if (!part.Extents.TryGetValue((segment, number), out SavedExtent? saved))
            return;
        foreach (BlockPlace place in part.BlocksOf(segment, number))
        {
            await part.ReadAsync(place, await _pipeline.TakeAsync(), images: true, stop);
            _pipeline.Load(work, extent);
        }
        Pages += saved.Pages;
        await ReportAsync();
    }

    // Tries the copies in turn. The second argument of the action says that an earlier copy has failed.
    private async Task FromAnyCopyAsync(
        DutySegment work,
        JobExtent extent,
        Func<SavedPart, bool, Task> read,
        CancellationToken stop
    )
    {
        if (sources.Of(work.Snapshot, extent.Shard) is not { } silos)
            return;
        var failures = new List<string>();
        foreach (SiloId silo in silos)
        {
            try
            {
                SavedPart part = await sources.OpenAsync(work.Snapshot, silo, extent.Shard.Shard, stop);
                if (part.Extents.GetValueOrDefault((work.SavedId.Value, extent.Number)) is { IsLost: true })
                    throw new SnapshotFileException($"{part.Name} lacks pages that were already lost");
                await read(part, failures.Count > 0);
                if (failures.Count > 0 && _reasons.Count < ReasonsMax && _reasons.Add(failures[0]))
                    fellBack(failures[0]);
                return;
            }
            catch (SnapshotFileException e)
            {
                failures.Add(e.Message);
            }
        }
        throw new SnapshotFileException(
            failures.Count > 0 ? string.Join("; ", failures) : "no silo that saved the pages is available"
        );
    }

    private async Task<long> CountPagesAsync(DutySegment work, CancellationToken stop)
    {
        long pages = 0;
        try
        {
            foreach (JobExtent extent in Own(work, work.Load))
                await FromAnyCopyAsync(work, extent, (part, _) => Count(part, extent), stop);
        }
        catch (SnapshotFileException)
        {
            // Loading meets the same error and reports it.
        }
        return pages;

        Task Count(SavedPart part, JobExtent extent)
        {
            pages += part.Extents.GetValueOrDefault((work.SavedId.Value, extent.Number))?.Pages ?? 0;
            return Task.CompletedTask;
        }
    }

    private ValueTask ReportAsync() => progress((int)(100 * Pages / Math.Max(1, _total)));

    private IEnumerable<JobExtent> Own(DutySegment work, IReadOnlyList<(long First, long End)> runs)
    {
        foreach ((long first, long end) in runs)
        {
            for (long extent = first; extent < end; extent++)
            {
                ShardId shard = SegmentLayout.ShardOf(
                    work.Segment.FirstShard,
                    work.Segment.Flags,
                    extent,
                    sources.RingShards
                );
                if (_shards.TryGetValue(shard, out DutyShard own))
                    yield return new JobExtent((uint)extent, own);
            }
        }
    }
}
