using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class FileRunsTests
{
    private const int Order = DirectoryFormat.SegmentOrder;

    /// <summary>Wherever a file is written, there is a run for it, and what a page of it once had it keeps.</summary>
    [Theory]
    [InlineData("dense", 100_000L << 8)]
    [InlineData("dense", 3_000L)]
    [InlineData("scattered", 200L)]
    [InlineData("scattered", 1L << 28)]
    [InlineData("scattered", 1L << 30)]
    [InlineData("log", 1L << 41)]
    public void A_page_keeps_its_place_and_runs_never_run_out(string pattern, long reach)
    {
        for (int seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            var space = new RunSpace(Order);
            Assert.True(space.TryTakeAt(0, DirectoryFormat.UnitOrder));
            var runs = new FileRuns();
            var places = new Dictionary<long, long>();
            long at = pattern == "log" ? random.NextInt64(reach) : 0,
                window = random.Next(1, 5_000) << 8;
            for (int i = 0; i < 3_000; i++)
            {
                long page =
                    pattern == "scattered"
                        ? random.NextInt64(reach)
                        : at += pattern == "log" ? random.Next(1, 25_600) : reach / 3_000;
                if (runs.Find(page, out _).IsNone)
                    Assert.True(
                        runs.TryAdd(page, page + 1, space),
                        $"seed {seed}: no run for page {page}, there are {runs.Count}"
                    );
                long place = PlaceOf(runs, page);
                Assert.Equal(place, places.GetValueOrDefault(page, place));
                places[page] = place;
                if (pattern != "log")
                    continue;
                foreach (FileRun run in runs.TakeOff(0, at - window))
                    space.Give(run.Place, run.Order);
                foreach (long old in places.Keys.Where(old => old < at - window).ToArray())
                    places.Remove(old);
            }

            Assert.Equal(places.Count, places.Values.Distinct().Count());
            foreach ((long page, long place) in places)
                Assert.Equal(place, PlaceOf(runs, page));
        }
    }

    [Fact]
    public void A_segment_that_cannot_grow_is_filled_and_no_written_page_moves()
    {
        const int Limit = 64 << DirectoryFormat.UnitOrder;
        for (int seed = 1; seed <= 50; seed++)
        {
            var random = new Random(seed);
            var space = new RunSpace(Order);
            int other = random.Next(DirectoryFormat.UnitOrder + 3, DirectoryFormat.UnitOrder + 6);
            Assert.True(space.TryTakeAt(0, 6) && space.TryTakeAt(random.Next(1, 8) << 8, other));
            Assert.True(space.TryTake(other, out long deleted));
            var runs = new FileRuns();
            List<long> places = [];
            Fill();
            int before = places.Count;
            space.Give(deleted, other);
            Fill();

            Assert.True(places.Count > before || deleted >= Limit, $"seed {seed}: the freed space was not used");
            Assert.Equal(places, places.Select((_, page) => PlaceOf(runs, page)));
            Assert.Equal(places.Count, places.Distinct().Count(static place => place < Limit));

            void Fill()
            {
                for (int page = places.Count; ; page++)
                {
                    Assert.True(!runs.Find(page, out _).IsNone || runs.TryAdd(page, page + 1, space));
                    if (PlaceOf(runs, page) >= Limit && !runs.TryLower(page, Limit, space, out _))
                        return;
                    places.Add(PlaceOf(runs, page));
                }
            }
        }
    }

    [Fact]
    public void A_range_ends_where_another_run_begins()
    {
        var space = new RunSpace(Order);
        var runs = new FileRuns();
        foreach (long page in new long[] { 0, 5, 40, 1300, 256, 800, 2400 })
            if (runs.Find(page, out _).IsNone)
                runs.TryAdd(page, page + 1, space);
        for (long page = 0; page < 3000; page++)
        {
            FileRun run = runs.Find(page, out long end);
            Assert.True(end > page);
            for (long next = page + 1; next < Math.Min(end, 3000); next++)
                Assert.Equal(run, runs.Find(next, out _));
            if (end < 3000)
                Assert.NotEqual(run, runs.Find(end, out _));
        }
    }

    private static long PlaceOf(FileRuns runs, long page)
    {
        FileRun run = runs.Find(page, out _);
        Assert.False(run.IsNone);
        return run.Place + page - run.Start;
    }
}
