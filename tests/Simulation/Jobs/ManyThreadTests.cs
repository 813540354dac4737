namespace Rum.Simulation.Jobs;

/// <summary>Threads that scan side by side, and meet at a barrier in the middle of each block.</summary>
public sealed class ManyThreadTests(ITestOutputHelper output)
{
    private const int Threads = 128,
        BlockPages = 64,
        PagesEach = 16 * BlockPages,
        Pages = Threads * PagesEach;

    [Theory, InlineData(1), InlineData(2)]
    public void Each_takes_about_one_fault_for_a_block(int seed)
    {
        using var job = new SimulatedJob(new(seed), cachePages: Pages / 2);
        SimulatedJobProcess process = job.Start(Pages);
        job.Touch(process, Enumerable.Range(0, Pages), stores: true);
        long before = job.Engine.Core.Counts.Faults;
        int[] next = new int[Threads];
        for (int barrier = 46; barrier < PagesEach; barrier += BlockPages)
            job.RunUntil(() => AllReach(barrier), "the barrier");
        long faults = job.Engine.Core.Counts.Faults - before;
        output.WriteLine($"{faults} faults");
        Assert.InRange(faults, Pages / 2 / BlockPages, 7 * Pages / 4 / BlockPages);

        bool AllReach(int barrier)
        {
            for (int thread = 0; thread < Threads; thread++)
                while (
                    next[thread] < barrier
                    && process.TryTouch(SimulatedJobProcess.First + thread * PagesEach + next[thread])
                )
                    next[thread]++;
            return next.Min() == barrier;
        }
    }
}
