using Rum.Cli.Output;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

public sealed class SpreadTests
{
    [Fact]
    public void A_counter_of_many_silos_is_one_line()
    {
        StatsReport[] silos =
        [
            .. Enumerable
                .Range(1, 5)
                .Select(i => new StatsReport(
                    $"silo{i}",
                    new Dictionary<string, long> { ["pages"] = i * 1000, [$"only{i}"] = i }
                )),
        ];
        Assert.Equal(["pages", "15,000", "1,000", "3,000", "5,000", "silo5"], StatsText.Spread("pages", silos));
        Assert.Equal(["only2", "2", "2", "2", "2", "silo2"], StatsText.Spread("only2", silos));
    }
}
