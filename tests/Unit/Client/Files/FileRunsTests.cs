using Rum.Pager.Files;

namespace Rum.Unit.Files;

public sealed class FileRunsTests
{
    private const int Order = 24;

    /// <summary>Wherever a file is written, there is a run for it, and what a unit of it once had it keeps.</summary>
    [Theory]
    [InlineData("dense", 100_000L)]
    [InlineData("scattered", 1L << 20)]
    [InlineData("scattered", 1L << 22)]
    [InlineData("log", 1L << 33)]
    public void A_unit_keeps_its_place_and_runs_never_run_out(string pattern, long reach)
    {
        for (int seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            var space = new RunSpace(Order);
            Assert.True(space.TryTakeAt(0, DirectoryFormat.TableOrder));
            var runs = new FileRuns();
            var places = new Dictionary<long, long>();
            long at = pattern == "log" ? random.NextInt64(reach) : 0,
                window = random.Next(1, 5_000);
            for (int i = 0; i < 3_000; i++)
            {
                long unit =
                    pattern == "scattered"
                        ? random.NextInt64(reach)
                        : at += pattern == "log" ? random.Next(1, 100) : reach / 3_000;
                if (runs.Find(unit, out _).IsNone)
                    Assert.True(
                        runs.TryAdd(unit, space),
                        $"seed {seed}: no run for unit {unit}, there are {runs.Count}"
                    );
                long place = PlaceOf(runs, unit);
                Assert.Equal(place, places.GetValueOrDefault(unit, place));
                places[unit] = place;
                if (pattern != "log")
                    continue;
                foreach (FileRun run in runs.TakeOff(0, at - window))
                    space.Give(run.Unit, run.Order);
                foreach (long old in places.Keys.Where(old => old < at - window).ToArray())
                    places.Remove(old);
            }

            Assert.Equal(places.Count, places.Values.Distinct().Count());
            foreach ((long unit, long place) in places)
                Assert.Equal(place, PlaceOf(runs, unit));
        }
    }

    [Fact]
    public void A_range_ends_where_another_run_begins()
    {
        var space = new RunSpace(Order);
        var runs = new FileRuns();
        foreach (long unit in new long[] { 5, 0, 1, 3, 9, 100, 40 })
            if (runs.Find(unit, out _).IsNone)
                runs.TryAdd(unit, space);
        for (long unit = 0; unit < 200; unit++)
        {
            FileRun run = runs.Find(unit, out long end);
            Assert.True(end > unit);
            for (long next = unit + 1; next < Math.Min(end, 200); next++)
                Assert.Equal(run, runs.Find(next, out _));
            if (end < 200)
                Assert.NotEqual(run, runs.Find(end, out _));
        }
    }

    private static long PlaceOf(FileRuns runs, long unit)
    {
        FileRun run = runs.Find(unit, out _);
        Assert.False(run.IsNone);
        return run.Unit + unit - run.Start;
    }
}
