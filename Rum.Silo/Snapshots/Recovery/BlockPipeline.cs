using Rum.Core.Council;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Recovery;

/// <summary>The silo has no free memory for recovered pages.</summary>
internal sealed class PoolFullException()
    : Exception("the silo ran out of memory; free segments or start it with more");

/// <summary>
/// A fixed ring of buffers between the task that reads blocks and the page server's thread, which stores them. It lets
/// both work at once, and is all the memory that loading needs. One task.
/// </summary>
internal sealed class BlockPipeline(PoolLoader pool, TimeProvider time)
{
    private const int Depth = 16;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);

    private readonly PageBlock?[] _blocks = new PageBlock?[Depth];
    private readonly (DutySegment Work, JobExtent Extent, Task<bool>? Stored)[] _loads = new (
        DutySegment,
        JobExtent,
        Task<bool>?
    )[Depth];
    private int _next;
    private int _triesMax = 500;

    /// <summary>The buffer to fill next. Throws <see cref="PoolFullException"/>.</summary>
    public async ValueTask<PageBlock> TakeAsync()
    {
        await SettleAsync(_next);
        return _blocks[_next] ??= new PageBlock();
    }

    /// <summary>Hands the buffer from <see cref="TakeAsync"/> to the page server.</summary>
    public void Load(DutySegment work, JobExtent extent)
    {
        _loads[_next] = (work, extent, pool.LoadAsync(work, extent, _blocks[_next]!));
        _next = (_next + 1) % Depth;
    }

    /// <summary>Waits until all blocks are stored. Throws <see cref="PoolFullException"/>.</summary>
    public async Task DrainAsync()
    {
        for (int i = 0; i < Depth; i++)
            await SettleAsync(i);
    }

    /// <summary>Waits until the page server has let go of all buffers, whether it stored them or not.</summary>
    public async Task AbandonAsync()
    {
        foreach ((_, _, Task<bool>? stored) in _loads)
            await (stored ?? Task.CompletedTask);
        Array.Clear(_loads);
    }

    // Cleared extents become free a moment later, and sparse pages may wait for a larger reservation.
    private async ValueTask SettleAsync(int index)
    {
        (DutySegment work, JobExtent extent, Task<bool>? stored) = _loads[index];
        _loads[index] = default;
        for (int tries = 0; stored is not null && !await stored; tries++)
        {
            if (tries >= _triesMax)
            {
                // The remaining segments of the job do not each wait as long.
                _triesMax = 2;
                throw new PoolFullException();
            }
            await Task.Delay(RetryPause, time);
            stored = pool.LoadAsync(work, extent, _blocks[index]!);
        }
    }
}
