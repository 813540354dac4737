using Rum.Pager.Jobs;
using Rum.Simulation.Pages;
using static System.Linq.Enumerable;

namespace Rum.Simulation.Jobs;

public sealed class JobSimulationTests : IDisposable
{
    private const int Steps = 6000,
        Cache = 16_384,
        Pages = 2 * Cache;

    private readonly Random _random = new(1);
    private readonly SimulatedJob _job = new(new Random(1), Cache);

    private long Faults => _job.Engine.Core.Counts.Faults;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(4)]
    public void Every_read_is_right_through_forks_remaps_changing_caches_and_lost_segments(int workers)
    {
        foreach (int seed in SeedCount.Only == 0 ? Range(1, SeedCount.Or(10, 300)) : [SeedCount.Only])
        {
            using var scenario = new JobScenario(seed, workers: workers);
            Exception? failure = Record.Exception(() => scenario.Run(Steps));
            Assert.True(failure is null, $"seed {seed}: {failure}");
            Assert.True(scenario.Counts.Fetched > 100, $"seed {seed} hardly paged");
        }
    }

    [Theory]
    [InlineData(JobDefect.ShortHash)]
    [InlineData(JobDefect.IgnoredRewrite)]
    [InlineData(JobDefect.UnreportedRemap)]
    public void A_planted_defect_is_caught(JobDefect defect)
    {
        using var scenario = new JobScenario(1, defect);
        Assert.Contains("instead of", Assert.Throws<SimulationException>(() => scenario.Run(Steps)).Message);
    }

    [Fact]
    public void A_worker_that_installs_after_a_change_was_read_is_caught() =>
        Assert.Contains(Range(1, 100), static seed =>
        {
            using var scenario = new JobScenario(seed, JobDefect.OpenGate, workers: 1);
            return Record.Exception(() => scenario.Run(Steps)) is SimulationException { Message: var message }
                && message.Contains("instead of", StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_loop_of_twice_the_cache_keeps_a_part_and_rarely_faults(bool downward)
    {
        SimulatedJobProcess process = Filled();
        IEnumerable<int> loop = downward ? Range(0, Pages).Reverse() : Range(0, Pages);
        _job.Touch(process, loop.Concat(loop));
        long before = Faults;
        Assert.InRange(_job.Touch(process, loop), Cache, Pages * 2 / 3);
        Assert.InRange(Faults - before, 1, Pages / 40);
    }

    [Theory]
    [InlineData(0, 128)]
    [InlineData(4, 256)]
    public void Only_with_workers_does_a_scan_evict_in_the_largest_batches(int workers, int batchPages)
    {
        for (int i = 0; i < workers; i++)
            _job.AddWorker();
        SimulatedJobProcess process = Filled();
        int largest = 0;
        foreach (int page in Range(0, Pages).Concat(Range(0, Pages)))
        {
            _job.Touch(process, [page], stores: page % 3 == 0);
            largest = Math.Max(largest, process.Space.BatchPages);
        }
        Assert.InRange(largest, batchPages - 64, batchPages);
    }

    [Fact]
    public void Threads_that_are_faster_than_their_scans_still_get_whole_blocks()
    {
        const int Threads = 8,
            Part = Pages / Threads;
        SimulatedJobProcess process = Filled();
        long before = Faults;
        int[] done = new int[Threads];
        _job.RunUntil(
            () =>
            {
                for (int i = 0; i < Threads; i++)
                    while (done[i] < Part && process.TryTouch(SimulatedJobProcess.First + i * Part + done[i]))
                        done[i]++;
                return done.Sum() == Pages;
            },
            "the scans"
        );
        Assert.InRange(Faults - before, 1, Pages / 20);
    }

    [Fact]
    public void The_columns_of_a_random_row_come_together()
    {
        const int Columns = 4,
            Rows = Pages / Columns,
            Reads = 5000;
        SimulatedJobProcess process = Filled();
        IEnumerable<int> rows = AtRandom(Rows, Reads)
            .SelectMany(static row => Range(0, Columns).Select(column => row + column * Rows));
        _job.Touch(process, rows);
        long before = Faults;
        _job.Touch(process, rows);
        // Half of the pages are remote.
        Assert.InRange(Faults - before, 1, Reads * Columns / 3);
    }

    [Fact]
    public void Random_access_fetches_little_more_than_it_misses()
    {
        SimulatedJobProcess process = Filled();
        _job.Touch(process, AtRandom(Pages, Pages));
        Assert.InRange(_job.Touch(process, AtRandom(Pages, 20_000)), 9_000, 13_000);
    }

    [Fact]
    public void Scattered_first_touches_fill_a_block_only_once_there_are_several()
    {
        SimulatedJobProcess process = _job.Start(Pages);
        _job.Touch(process, Range(0, 128).Select(static block => block * 64));
        Assert.Equal(128, process.Space.Table.Local);
        _job.Touch(process, AtRandom(128 * 64, 50_000));
        Assert.InRange(Faults, 128, 128 * 5);
    }

    [Fact]
    public void A_new_working_set_comes_in_runs_and_outlasts_a_scan()
    {
        const int Hot = Cache / 2;
        SimulatedJobProcess process = Filled();
        long before = Faults;
        _job.Touch(process, AtRandom(Hot, 10 * Hot));
        Assert.InRange(Faults - before, 1, Hot / 2);
        IEnumerable<int> mixed = Range(Hot, Pages - Hot).SelectMany(page => AtRandom(Hot, 2).Append(page));
        _job.Touch(process, mixed.Concat(mixed));
        Assert.InRange(_job.Touch(process, AtRandom(Hot, 10 * Hot)), 0, Hot / 8);
    }

    [Fact]
    public void The_probes_of_a_working_set_return_without_a_silo()
    {
        const int Hot = Cache / 8;
        SimulatedJobProcess process = Filled();
        // Afterwards no page has to be written, so no fault finds its page in a write.
        _job.Touch(process, Range(0, Pages).Concat(Range(0, Pages)).Concat(AtRandom(Hot, 10 * Hot)));
        _job.Settle();
        long before = _job.Engine.Core.Counts.Rescues;
        _job.Touch(process, AtRandom(Pages, 2 * Cache).SelectMany(page => AtRandom(Hot, 8).Append(page)));
        Assert.InRange(_job.Engine.Core.Counts.Rescues - before, Hot / 64, Hot);
    }

    [Fact]
    public void Forked_readers_store_each_page_once()
    {
        SimulatedJobProcess parent = Filled();
        foreach (SimulatedJobProcess child in Range(0, 3).Select(_ => _job.Start(Pages, parent)).ToList())
            _job.Touch(child, Range(0, Pages));
        Assert.InRange(_job.UsedSlots, Cache, Pages);
    }

    [Fact]
    public void Local_pages_give_up_their_slots_when_capacity_is_scarce()
    {
        SimulatedJobProcess process = Filled();
        _job.Touch(process, AtRandom(Pages, 10_000));
        _job.Settle();
        _job.Engine.Slots.IsScarce = true;
        _job.Engine.Sweeper.Start();
        _job.Settle();
        Assert.Equal(Pages - process.Resident, _job.UsedSlots);
    }

    [Fact]
    public void A_draining_segment_becomes_empty()
    {
        SimulatedJobProcess process = Filled();
        SlotSegment segment = _job.Engine.Slots.Segments[0];
        _job.Engine.Slots.SetUse(segment, SlotUse.Draining);
        for (int sweeps = 0; sweeps < 3; sweeps++, _job.Settle())
            _job.Engine.Sweeper.Start();
        Assert.Equal(0, segment.Used);
        _job.Silos.Free(segment.Handle.Segment);
        _job.Touch(process, Range(0, Pages));
    }

    [Fact]
    public void Lost_slots_that_held_nothing_cost_nothing()
    {
        _job.RunUntil(() => _job.Engine.Slots.Free > 0, "a segment");
        _job.Silos.Lose(_job.Engine.Slots.Segments[0].Handle.Segment);
        SimulatedJobProcess process = Filled();
        _job.Touch(process, Range(0, Pages));
        Assert.Null(process.Poisoned);
    }

    public void Dispose() => _job.Dispose();

    private IEnumerable<int> AtRandom(int pages, int count) => Range(0, count).Select(_ => _random.Next(pages));

    private SimulatedJobProcess Filled()
    {
        SimulatedJobProcess process = _job.Start(Pages);
        _job.Touch(process, Range(0, Pages), stores: true);
        _job.Settle();
        return process;
    }
}
