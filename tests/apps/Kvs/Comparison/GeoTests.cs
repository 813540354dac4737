using System.Globalization;
using Rum.KeyValue.Geo;

namespace Rum.Tests;

public sealed class GeoTests(ComparisonTests.Servers servers) : IClassFixture<ComparisonTests.Servers>
{
    [Fact]
    public void Scores_positions_and_searches_are_those_of_Redis()
    {
        var random = new Random(1);
        List<string> table = ["# geo"];
        for (int member = 0; member < 300; member++)
            table.AddRange(
                $"GEOADD g {Point()} {member}",
                $"GEOPOS g {member}",
                $"GEOHASH g {member}",
                $"GEODIST g {member} 0 mi"
            );
        table.Add("ZRANGE g 0 -1 WITHSCORES");
        for (int search = 0; search < Soak.Or(100, 5000); search++)
        {
            string shape = search % 2 == 0 ? $"BYRADIUS {Size()} km" : $"BYBOX {Size()} {Size()} km";
            table.Add($"GEOSEARCH g FROMLONLAT {Point()} {shape} ASC WITHDIST WITHCOORD WITHHASH");
        }
        var comparison = new Comparison(servers.Redis.Port, servers.Ours.Port);
        comparison.Run(string.Join('\n', table));
        Assert.Empty(comparison.Differences);

        // Around the date line.
        string Point() =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Math.IEEERemainder(Between(172, 188), 360)} {Between(40, 50)}"
            );

        double Between(int low, int high) => low + ((high - low) * random.NextDouble());

        int Size() => random.Next(1, 500);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void The_cells_of_an_area_hold_all_its_points(bool ofRedis)
    {
        Grid grid = ofRedis ? Grid.Redis : Grid.PoleToPole;
        var random = new Random(2);
        int inside = 0;
        for (int round = 0; round < 2000; round++)
        {
            Position centre = Cell(new((360 * random.NextDouble()) - 180, (170 * random.NextDouble()) - 85));
            double width = Math.Pow(10, (9 * random.NextDouble()) - 1);
            var area =
                round % 2 == 0
                    ? new Area(centre, width, width, false)
                    : new Area(centre, width, width * 3 * random.NextDouble(), true);
            List<(long From, long Until)> cells = grid.Cover(area);
            Assert.InRange(cells.Count, 1, 36);
            for (int i = 0; i < 20; i++)
            {
                double longitude = Math.IEEERemainder(centre.Longitude + Offset(area.LongitudeReach), 360);
                var point = new Position(longitude, Math.Clamp(centre.Latitude + Offset(area.LatitudeReach), -85, 85));
                if (!area.Contains(Cell(point)))
                    continue;
                inside++;
                Assert.Contains(cells, cell => cell.From <= grid.ScoreOf(point) && grid.ScoreOf(point) < cell.Until);
            }
        }
        Assert.InRange(inside, 5000, 40_000);

        Position Cell(Position point) => grid.PositionOf(grid.ScoreOf(point));

        double Offset(double reach) => reach * ((3 * random.NextDouble()) - 1.5);
    }
}
