using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Gets the memory of a run of blocks from the kernel on a thread of the pool: clearing 2 MiB takes 0.1 ms, and far
/// more on some virtual machines, which whoever waits for a page would wait for too. One owner, which has one run under
/// way at a time, and does it itself where it needs the blocks before the pool has a thread for them.
/// </summary>
internal sealed class BlockWarmer(NativeRegion memory, long blockBytes) : IThreadPoolWorkItem
{
    private readonly ManualResetEventSlim _done = new(true);
    private int _unbegun;

    /// <summary>The first block of the run.</summary>
    public int First { get; private set; }

    /// <summary>Blocks in the run; 0: there is none.</summary>
    public int Blocks { get; private set; }

    /// <summary>Whether their memory is there.</summary>
    public bool Done => _done.IsSet;

    /// <summary>Begins a run; the blocks are the warmer's until <see cref="Done"/>.</summary>
    public void Begin(int first, int blocks)
    {
        (First, Blocks) = (first, blocks);
        _done.Reset();
        Volatile.Write(ref _unbegun, 1);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Returns when <see cref="Done"/>.</summary>
    public void Wait()
    {
        Warm();
        _done.Wait();
    }

    /// <summary>The owner has taken the run.</summary>
    public void End() => Blocks = 0;

    void IThreadPoolWorkItem.Execute() => Warm();

    private void Warm()
    {
        if (Interlocked.Exchange(ref _unbegun, 0) == 0)
            return;
        // Where there are no huge pages, the first page of each block is there, and the others come at their first
        // touch.
        memory.Collapse(First * blockBytes, Blocks * blockBytes);
        _done.Set();
    }
}
