using Rum.FastPath.Server.Pool;

namespace Rum.Unit.FastPath;

public sealed class SlotArenaTests
{
    private const int Blocks = 24;
    private const int Busy = 200;

    /// <summary>The pool adds a thread or two each second: the page thread would wait for minutes.</summary>
    [Fact]
    public void All_slots_can_be_had_while_the_thread_pool_is_busy()
    {
        using var arena = new SlotArena(Blocks * SlotArena.SlotsPerBlock, warmsAhead: true);
        // Not disposed: some may see it late.
        var release = new ManualResetEvent(false);
        for (int i = 0; i < Busy; i++)
            ThreadPool.UnsafeQueueUserWorkItem(static release => release.WaitOne(), release, preferLocal: false);
        long had = 0;
        var owner = new Thread(() =>
        {
            while (arena.Allocate() != 0)
                had++;
        });
        owner.Start();
        bool ended = owner.Join(20_000);
        release.Set();
        owner.Join();
        Assert.True(ended, "the owner waits for the thread pool");
        Assert.Equal(arena.Slots, had);
    }
}
