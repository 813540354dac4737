using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Direct;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>An extent on which a recovery job works, and the epoch of its shard in that job.</summary>
internal readonly record struct JobExtent(uint Number, DutyShard Shard);

/// <summary>
/// Puts pages from snapshot files straight into a page server's pool. Each step runs on the engines' threads, and does
/// nothing once the shard has another epoch or the segment is freed: the job no longer covers that extent.
/// </summary>
internal sealed class PoolLoader(PageServer server)
{
    /// <summary>The most extents in one step, so that clients do not wait long for the server's thread.</summary>
    public const int ExtentsMax = 256;

    /// <summary>Refuses the segment's former writers from now on. False: there is no room for the segment.</summary>
    public Task<bool> FenceAsync(DutySegment work) =>
        AllAsync(pool =>
        {
            PageStatus status = Fence(pool, work, out _);
            // All replicas will hold the same pages, so the next writer has nothing to reconcile.
            pool.Confirm(work.Segment.Id, new PageVersion(work.Token, 1));
            return status != PageStatus.OutOfMemory;
        });

    /// <summary>Empties extents.</summary>
    public Task ClearAsync(DutySegment work, JobExtent[] extents) =>
        AllAsync(pool =>
        {
            foreach (JobExtent extent in extents)
                if (IsCurrent(pool, extent))
                    pool.ForgetExtent(work.Segment.Id, extent.Number);
            return true;
        });

    /// <summary>Makes extents answer Lost. False: there is no room for their records.</summary>
    public Task<bool> MarkLostAsync(DutySegment work, JobExtent[] extents) =>
        AllAsync(pool =>
        {
            PageStatus status = Fence(pool, work, out ulong fence);
            foreach (JobExtent extent in extents)
            {
                if (status is PageStatus.OutOfMemory or PageStatus.Gone || !IsCurrent(pool, extent))
                    continue;
                long first = (long)extent.Number * Layout.PagesPerExtent;
                status = pool.Lose(work.Segment.Id, first, new PageVersion(fence, 0), extent.Shard.Shard.Value, out _);
            }
            return status != PageStatus.OutOfMemory;
        });

    /// <summary>Stores the wanted pages of a block. False: no memory was free; the call can be repeated.</summary>
    public Task<bool> LoadAsync(DutySegment work, JobExtent extent, PageBlock block) =>
        server
            .EngineOf(extent.Shard.Shard)
            .RunAsync(pool =>
            {
                bool stored = !IsCurrent(pool, extent) || Load(pool, work, extent, block);
                PageCopy.EndStreams();
                return stored;
            });

    /// <summary>The <see cref="SavedExtent.Digest"/> of what the pool holds of each extent.</summary>
    public async Task<ulong[]> DigestAsync(DutySegment work, JobExtent[] extents)
    {
        ulong[][] ofEach = await server.RunOnAllAsync(pool =>
            Array.ConvertAll(extents, extent => DigestOf(pool, work.Segment.Id, extent.Number))
        );
        return [.. extents.Select((extent, i) => ofEach[server.EngineOf(extent.Shard.Shard).Place.Index][i])];
    }

    private async Task<bool> AllAsync(Func<PagePool, bool> step) => !(await server.RunOnAllAsync(step)).Contains(false);

    // Whether the extent is this pool's, and still the job's.
    private bool IsCurrent(PagePool pool, JobExtent extent) =>
        pool.Place.Owns(extent.Shard.Shard.Value)
        && server.Engines[pool.Place.Index].View is not null
        && server.Engines[pool.Place.Index].Gate.ShardOf(extent.Shard.Shard.Value).Epoch == extent.Shard.Epoch;

    private static PageStatus Fence(PagePool pool, DutySegment work, out ulong fence) =>
        pool.Fence(work.Segment.Id, work.Token, (work.Segment.Flags & SegmentFlags.Sparse) != 0, out fence);

    private static unsafe bool Load(PagePool pool, DutySegment work, JobExtent extent, PageBlock block)
    {
        long pages = Layout.PagesFor(work.Segment.Size);
        for (int i = block.Next(0); i < block.About.Count; i = block.Next(i + 1))
        {
            long page = ((long)extent.Number * Layout.PagesPerExtent) + block.PageOf(i);
            if (page >= pages)
                break;
            PageVersion version = block.VersionOf(i) is { Token: not 0 } saved ? saved : new PageVersion(work.Token, 1);
            PageStatus status = pool.AdmitCopy(
                work.Segment.Id.Value,
                (ulong)page,
                version,
                extent.Shard.Shard.Value,
                needsSlot: true,
                out AdmittedWrite admitted
            );
            if (status == PageStatus.OutOfMemory)
                return false;
            if (status != PageStatus.Ok || admitted.Entry == null)
                continue;
            uint slot = pool.Store.TakeSlot();
            if (slot == 0)
                return false;
            fixed (byte* image = block.Image(i))
                PageCopy.Stream(image, pool.Slots.Address(slot));
            pool.Store.Commit(admitted, version, slot);
        }
        return true;
    }

    private static unsafe ulong DigestOf(PagePool pool, SegmentId segment, uint extent)
    {
        if (pool.Index.Locate(segment.Value, (ulong)extent * Layout.PagesPerExtent, out uint table) == PageStatus.Lost)
            return ulong.MaxValue;
        ulong digest = 0;
        int page = 0;
        for (PageEntry* entry; (entry = pool.Tables.Next(table, ref page)) != null; page++)
        {
            if (entry->Slot != 0)
                digest += SavedExtent.DigestOf(page, entry->Version);
        }
        return digest;
    }
}
