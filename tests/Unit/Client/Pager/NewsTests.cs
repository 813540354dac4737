using System.Text.RegularExpressions;
using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Unit.Pager;

/// <summary>What a client says on stderr, and how often.</summary>
public sealed class NewsTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public void Waiting_is_told_ever_more_rarely_by_place_and_its_end_once()
    {
        var news = new WaitNews();
        int lines = 0,
            others = 0;
        for (long now = 1; now <= 600; now++)
        {
            // Several pages of the place are noted each second.
            for (int page = 0; page < 4; page++)
                lines += news.IsDue("a", now * Second, now * Second) ? 1 : 0;
            if (now is > 100 and < 103)
                others += news.IsDue("b", Second, now * Second) ? 1 : 0;
        }
        Assert.InRange(lines, 10, 17);
        Assert.Equal(2, others);
        Assert.Contains("on b", Assert.Single(news.Over(600 * Second)));
        Assert.Contains("on a are available again, after 600 s", Assert.Single(news.Over(610 * Second)));
        Assert.Empty(news.Over(611 * Second));
        Assert.True(news.IsDue("a", Second, 700 * Second));
    }

    [Fact]
    public void Every_variable_that_is_read_is_known()
    {
        var read = new HashSet<string>();
        ClientSettings.Read(name =>
        {
            read.Add(name);
            return null;
        });
        Assert.Equal(Variables.Known.Order(), read.Order());
    }

    [Fact]
    public void Every_variable_stands_in_the_manual()
    {
        string manual = File.ReadAllText(Path.Combine(Repository.Root, "docs/reference/settings.md"));
        Assert.Equal(
            Variables.Known.Order(),
            Regex
                .Matches(manual, @"^\| `(RUM_\w+)` \|", RegexOptions.Multiline)
                .Select(static row => row.Groups[1].Value)
                .Order()
        );
    }

    [Fact]
    public void Only_names_like_ours_are_taken_for_ours() =>
        Assert.Equal(
            [
                "rum: the environment variable RUM_CAHCE is unknown; did you mean RUM_CACHE?",
                "rum: the environment variable RUM_MACHINE is unknown; did you mean RUM_MACHINES?",
            ],
            Variables.Misspelt([
                "PATH",
                "RUM_MACHINE",
                "RUM_CACHE",
                "RUM_BARREL_SIZE",
                "RUM_CAHCE",
                "RUM_SILO_LOG",
                "RUM_KVS_MACHINES",
                "RUM_TEST_LOG",
            ])
        );
}
