using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed class JobTableTests
{
    private const int Slots = 1 << 16,
        Pages = 3000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public unsafe void Tables_follow_forks_moves_and_unmaps_and_a_slot_is_free_when_none_names_it(int seed)
    {
        var random = new Random(seed);
        using var slots = new SlotTable();
        using var queues = new BlockQueues();
        var retired = new RetiredLeaves(slots);
        slots.Add(default, 64);
        slots.Add(default, Slots - 64);
        List<(PageTable Table, Dictionary<long, PageEntry> Model)> processes =
        [
            (new(slots, queues, new SparseLeaves(retired), default), []),
        ];
        for (int step = 0; step < 400; step++)
        {
            (PageTable table, Dictionary<long, PageEntry> model) = processes[random.Next(processes.Count)];
            // Around the border between two directories.
            long first = (1 << 18) - Pages / 2 + random.Next(Pages),
                end = first + random.Next(1, 600);
            switch (random.Next(8))
            {
                case 0 when processes.Count < 5:
                    processes.Add((new(slots, queues, new SparseLeaves(retired), default), new(model)));
                    processes[^1].Table.Inherit(table);
                    break;
                case 1 when processes.Count > 1:
                    table.Dispose();
                    processes.Remove((table, model));
                    continue;
                case 2:
                    table.Clear(first, end);
                    for (long page = first; page < end; page++)
                        model.Remove(page);
                    break;
                case 3:
                    table.Move(first, end, end - first);
                    for (long page = first, to = end; page < end; page++, to++)
                    {
                        model.Remove(to);
                        if (model.Remove(page, out PageEntry moved))
                            model[to] = moved;
                    }
                    break;
                default:
                    int slot = slots.Take(random.Next(1, 65), out int count);
                    Assert.DoesNotContain(InUse(), used => used >= slot && used < slot + count);
                    table.Clear(first, first + count);
                    for (int i = 0; i < count; i++)
                        table[first + i] = model[first + i] = PageEntry
                            .New.WithSlot(slot + i)
                            .At(random.Next(2) == 0 ? PagePlace.Remote : PagePlace.Resident);
                    break;
            }
            Assert.True(model.All(pair => table[pair.Key] == pair.Value));
            long[] local = [.. model.Where(static pair => pair.Value.IsLocal).Select(static pair => pair.Key)];
            Assert.Equal((model.Count, local.Length), (table.Used, table.Local));
            Assert.Equal(local.Where(page => page >= first).Append(end).Min(), table.NextLocal(first, end));
            foreach ((long page, PageEntry entry) in model)
            {
                PageBlock* block = table.BlockOf(page);
                Assert.Equal(table.Find(new(block->First, ulong.MaxValue), PagePlace.Resident).Bits, block->Resident);
                Assert.True(!entry.IsLocal || block->Next != null);
            }
            while (retired.Step()) { }
            Assert.Equal(Slots - InUse().Count, slots.Free);
        }
        processes.ForEach(static process => process.Table.Dispose());
        Assert.NotEqual(Slots, slots.Free);
        while (retired.Step()) { }
        Assert.Equal(Slots, slots.Free);

        HashSet<int> InUse() => [.. processes.SelectMany(static it => it.Model.Values).Select(static it => it.Slot)];
    }

    [Fact]
    public unsafe void A_large_cache_of_hot_pages_finds_a_victim_without_aging_all_of_them()
    {
        const int Blocks = 20_000;
        using var slots = new SlotTable();
        using var queues = new BlockQueues();
        using var space = new AddressSpace(slots, queues, new SparseLeaves());
        using var room = new JobRoom(new());
        var policy = new EvictionPolicy(queues, room);
        for (long page = 0; page < Blocks * PageBlock.Pages; page += PageBlock.Pages)
        {
            space.Table[page] = PageEntry.New.WithLives(4);
            queues.MoveToMain(space.Table.BlockOf(page));
        }
        int turns = 0;
        while (policy.Take(policy.Next(out EvictionPolicy.Turn turn), turn, space.Batch) == 0)
            turns++;
        Assert.InRange(turns, 1, Blocks / 2);
    }

    [Fact]
    public void The_next_page_comes_along_only_while_it_usually_faults_next()
    {
        var guess = new RunGuess(1);
        int Pairs(bool followed)
        {
            int pairs = 0;
            for (long page = 0; page < 100_000; page += 100)
            {
                guess.Faulted(page);
                if (guess.PagesFor(page, remote: 8) == 2)
                    pairs++;
                else if (followed)
                    guess.Faulted(page + 1);
            }
            return pairs;
        }

        Assert.Equal(0, Pairs(followed: false));
        Assert.InRange(Pairs(followed: true), 900, 1000);
        Pairs(followed: false);
        Assert.Equal(0, Pairs(followed: false));
    }
}
