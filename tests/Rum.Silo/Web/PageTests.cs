using Microsoft.Playwright;

namespace Rum.Tests.Web;

/// <summary>The page /rum of real silos, in a real browser.</summary>
public sealed class PageTests
{
    internal static readonly string Screenshots = Path.Combine(Repository.Root, "artifacts", "screenshots");

    [Fact]
    public async Task ShowsTheClusterLiveAndAKilledSiloAsDead()
    {
        Browser.Require();
        await using var site = new Site();
        await site.InitializeAsync();
        await using Browser browser = await Browser.OpenAsync(site.Page);
        IPage page = browser.Page;

        // It loads: everything that exists is there.
        await browser.UntilAsync(
            "#silo-list",
            text => text.Contains("silo-a") && text.Contains("silo-b"),
            "both silos are listed"
        );
        await browser.UntilAsync(
            "#shard-list",
            text => text.Contains("silo-a") && text.Contains("silo-b"),
            "the shards are counted by silo"
        );
        await browser.UntilAsync("#segments .usage", text => text.Contains(Site.SegmentName), "the segment is listed");
        await browser.UntilAsync(
            "#sessions",
            text => text.Contains($"Rum.Web.Tests:{Environment.ProcessId}"),
            "the session is listed"
        );
        await browser.UntilAsync(
            "#event-list",
            text => text.Contains("silo silo-b joined"),
            "the join is among the events"
        );
        await browser.UntilAsync("#times-words", text => text.Contains("p99"), "service times are shown");

        // It updates by itself: pages that travel now are seen as a rate.
        bool seen = false;
        await Eventually.Async(
            async () =>
            {
                site.Touch();
                string rate = await browser.TextAsync("#reads");
                return seen |= rate.EndsWith("/s", StringComparison.Ordinal) && rate != "0/s";
            },
            "pages read are shown as a rate"
        );
        await Shoot(page, "rum-light-1440x900.png");

        // The search filters.
        await page.FillAsync("#usage-search", "no such segment");
        await browser.UntilAsync(
            "#segments .usage",
            text => text == "No match.",
            "the search for what isn't there finds nothing"
        );
        await page.FillAsync("#usage-search", "WEB-");
        await browser.UntilAsync(
            "#segments .usage",
            text => text.Contains(Site.SegmentName),
            "a part of the name finds the segment"
        );

        // A silo that is killed.
        await site.DisconnectAsync();
        await site.Second.KillAsync();
        ILocator dead = page.Locator("#silo-list li[data-dead=true]");
        await dead.WaitForAsync();
        Assert.Contains("silo-b", await dead.InnerTextAsync());
        await browser.UntilAsync(
            "#event-list",
            text => text.Contains("silo silo-b is unresponsive"),
            "its silence is among the events"
        );
        Assert.Equal("up", await page.Locator("#silo-list li[data-dead=false] .health-badge").InnerTextAsync());
        await browser.UntilAsync(
            "#problems",
            text => text.Contains("unreachable") && text.Contains("silo-b"),
            "what can't be had is said first"
        );
        await Shoot(page, "rum-dead-silo.png");

        Assert.Empty(browser.Complaints);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task FitsTheScreenInBothSchemesAndWorksByKeyboard()
    {
        Browser.Require();
        await using var site = new Site();
        await site.InitializeAsync();
        await using Browser browser = await Browser.OpenAsync(site.Page);
        await FitsAndWorksAsync(browser, site.Page, 390, 844, ColorScheme.Light);
        await FitsAndWorksAsync(browser, site.Page, 390, 844, ColorScheme.Dark);
        await FitsAndWorksAsync(browser, site.Page, 1440, 900, ColorScheme.Dark);
    }

    private static async Task FitsAndWorksAsync(Browser browser, Uri address, int width, int height, ColorScheme scheme)
    {
        IPage page = browser.Page;
        await page.SetViewportSizeAsync(width, height);
        await page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await page.GotoAsync(address.ToString());
        await page.Locator("#link[data-state=live]").WaitForAsync();
        await browser.UntilAsync("#segments .usage", text => text.Contains(Site.SegmentName), "the segment is listed");
        await browser.UntilAsync("#shard-list", text => text.Contains("silo-b"), "the shards are counted");

        Assert.Equal(
            width,
            await page.EvaluateAsync<int>("Math.max(document.documentElement.scrollWidth, window.innerWidth)")
        );
        int[] paper = await page.EvaluateAsync<int[]>(
            "getComputedStyle(document.body).backgroundColor.match(/\\d+/g).map(Number)"
        );
        Assert.True(
            scheme == ColorScheme.Dark ? paper.Max() < 80 : paper.Min() > 200,
            $"the paper is {string.Join(' ', paper)} in {scheme}"
        );
        await Shoot(page, $"rum-{scheme.ToString().ToLowerInvariant()}-{width}x{height}.png");

        // The first stop of the tabulator leads past the links, a later one to the search.
        await page.Keyboard.PressAsync("Tab");
        Assert.Equal("Skip to the silos", await page.EvaluateAsync<string>("document.activeElement.textContent"));
        for (int i = 0; i < 25 && await page.EvaluateAsync<string>("document.activeElement.id") != "usage-search"; i++)
            await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.TypeAsync("no such segment");
        await browser.UntilAsync("#segments .usage", text => text == "No match.", "what is typed filters");

        Assert.Empty(browser.Complaints);
    }

    private static Task Shoot(IPage page, string name) =>
        page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(Screenshots, name), FullPage = true });
}
