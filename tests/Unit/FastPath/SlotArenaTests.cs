using Rum.FastPath.Server.Pool;

namespace Rum.Unit.FastPath;

public sealed class SlotArenaTests
{
    private const int Blocks = 24;
    private const int Busy = 200;

    [Fact]
    public unsafe void Trimming_returns_scattered_free_slots_and_keeps_the_others()
    {
        var random = new Random(1);
        using var arena = new SlotArena(Blocks * SlotArena.SlotsPerBlock, warmsAhead: true);
        for (int round = 0; round < 4; round++)
        {
            arena.Trim(false);
            while (arena.Allocate() is not 0 and uint slot)
                *(uint*)arena.Address(slot) = slot;
            Assert.Equal(arena.Slots * 4096, arena.ResidentBytes);
            HashSet<uint> freed = [];
            for (uint slot = 1; slot <= arena.Slots; slot++)
                if ((slot < 2000 || random.Next(3) == 0) && freed.Add(slot))
                    arena.Release(slot);
            for (arena.Trim(true); arena.IsTrimming; )
                arena.TrimSome();
            Assert.Equal((arena.Slots - freed.Count) * 4096, arena.ResidentBytes);
            for (uint slot = 1; slot <= arena.Slots; slot++)
                Assert.Equal(freed.Contains(slot) ? 0 : slot, *(uint*)arena.Address(slot));
        }
    }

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
