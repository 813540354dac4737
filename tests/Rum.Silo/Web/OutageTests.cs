using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Rum.Tests.Web;

/// <summary>Both pages, behind a proxy's prefix, while a cluster of three goes from healthy to damaged.</summary>
public sealed class OutageTests : IDisposable
{
    private const int Width = 1280;
    private const string ChartsAreLow = "all => all.every(it => it.clientHeight < 400)";

    // The elements that are painted red or green, other than those that show health.
    private const string RedOrGreen = """
        all => all.filter(it => !it.closest('[data-health], [data-kind=silent], [data-kind=heard]')
          && ['color', 'fill', 'stroke', 'backgroundColor', 'borderLeftColor'].some(property => {
            const style = getComputedStyle(it)[property];
            const [r, g, b] = (style.match(/[\d.]+/g) ?? []).map(n => style.startsWith('color') ? 255 * n : +n);
            return Math.max(r, g) > b + 10;
          })).map(it => it.outerHTML)
        """;

    private readonly TestCluster _silos = new(3, "--plane", "orleans") { Sizes = ["1G", "1G", "1G"] };
    private readonly Dictionary<string, IPage> _pages = [];

    public void Dispose() => _silos.Dispose();

    [Fact]
    [Trait("kind", "long")]
    public async Task TheFirstLineSaysWhatIsWrongWhatItAffectsAndWhatToDo()
    {
        Browser.Require();
        var init = await RumProcess.RunAsync("cluster", "init", "--data", _silos.Data, "--copies", "2");
        Assert.True(init.Exit == 0, init.Errors);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = _silos.Machines, Label = "shop" }
        );
        await using RumSegment catalog = await client.AllocateAsync(
            320 << 20,
            RumAllocation.Named("catalog") with
            {
                Copies = 3,
            }
        );
        await FillMapAsync();
        await using var proxy = new PrefixProxy(_silos.Address(0).Port + 80);
        await proxy.StartAsync();
        await using Browser browser = await Browser.OpenAsync(new Uri($"{proxy.Address}/rum/"), Width);
        _pages["rum"] = browser.Page;
        _pages["dashboard"] = await browser.Page.Context.NewPageAsync();
        _pages["dashboard"].PageError += (_, error) => browser.Complaints.Add(error);
        await _pages["dashboard"].GotoAsync($"{proxy.Address}/dashboard");

        await BothSayAsync("#rum-health", "^Healthy: .*3 silos are up");
        await BothSayAsync("#segments, #rum-segments", @"carts\s+30 entries, hit rate 75%");
        await BothSayAsync("#sessions, #rum-sessions", @"active\s+freed at its exit");
        await LocateAsync("catalog");
        await BothSayAsync(".ring", @"catalog spans 5 extents(.*silo-\d\s+3\d\.\d%\t[\d,]+ shards\t5){3}");
        Assert.Equal(15, await browser.Page.Locator(".ring-mark circle").CountAsync());
        Assert.Empty(await browser.Page.Locator("body *").EvaluateAllAsync<string[]>(RedOrGreen));
        await ShootAsync("healthy", 390, 960, 1400);

        using (var council = _silos.Council())
            await TestCluster.OpenSessionAsync(council, leaseMs: 1000);
        await _silos.Silo(2).KillAsync();
        await BothSayAsync("#rum-health", @"^Degraded: .*silo-2 is dead.*'catalog'.*\(shop\).*restart the silo");
        await BothSayAsync("#silos, #rum-silos", @"silo-2[^\t]*\t?dead\s+no heartbeat for");
        await BothSayAsync("#sessions, #rum-sessions", @"unresponsive\s+for \d+ \w+; freed within \d+ min");
        await Eventually.Async(async () => (await _silos.StatusAsync()).Shards.Learning == 0, "the repair ends");
        string used = Regex
            .Match((await _silos.RumAsync("status")).Succeeded(), @"capacity (.* of 2 GiB)")
            .Groups[1]
            .Value;
        await BothSayAsync(".usage-sum", $"^{Regex.Escape(used)}\\s");
        await ShootAsync("degraded");

        await (
            await client.AllocateAsync(512 << 20, RumAllocation.Named("scratch") with { Copies = 1 })
        ).DisposeAsync();
        await _silos.Silo(1).KillAsync();
        await BothSayAsync("#rum-health", "^Unavailable: .*unreachable in [^\n]*'scratch'.*rum silo remove silo-1");
        await StartAsync(1);
        await BothSayAsync("#rum-health", "^Damaged: data is lost.*lost in segment 'scratch'.*rum segment delete");
        await BothSayAsync("#segments, #rum-segments", "scratch pages lost");
        await LocateAsync("scratch");
        await BothSayAsync(".ring", @"scratch spans 8 extents.*\d lost");
        await ShootAsync("damaged", 390, 960, 1400);
        string status = (await RumProcess.RunAsync("status", "--machines", _silos.Machines)).Output;
        Assert.Matches("(?s)\nhealth +damaged: data is lost.*\naffects +Pages are lost in segment 'scratch'", status);

        // A pinned segment keeps the drain from finishing.
        int drained = (await _silos.StatusAsync()).Silos.Single(static it => it.Name == "silo-1").Id;
        await client.AllocateAsync(1 << 20, new RumAllocation { Silo = (ushort)drained, Copies = 1 });
        using (var council = _silos.Council())
            await TestCluster.DecideAsync(council, default, new Core.Council.Drain(new((ushort)drained), On: true));
        await BothSayAsync("#silos, #rum-silos", @"draining\s+1 shard \(1 MiB\) to move; stuck");

        await client.DisposeAsync();
        await _silos.Silo(0).KillAsync();
        await BothSayAsync("#rum-health", "^Unknown: .*the cluster was damaged");
        await BothSayAsync("#silos, #rum-silos", "Old data from .*silo-2");
        await BothSayAsync("#segments, #rum-segments", "Old data from .*catalog");
        await ShootAsync("unknown");
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task AReturnToASnapshotIsShownUntilItIsAcknowledged()
    {
        Browser.Require();
        using var silo = new TestCluster(1, "--plane", "orleans");
        await silo.StartAllAsync();
        await using (RumClient client = await RumClient.ConnectAsync(new RumClientOptions { Machines = silo.Machines }))
            await (await client.AllocateAsync(1 << 20, RumAllocation.Named("größe <1>"))).DisposeAsync();
        (await silo.RumAsync("snapshot", "create", "nightly")).Succeeded();
        await silo.RestartAsync(0);
        string address = $"http://127.0.0.1:{silo.Address(0).Port + 80}";
        await using Browser browser = await Browser.OpenAsync(new Uri($"{address}/rum"), Width);
        _pages["rum"] = browser.Page;
        IPage dashboard = _pages["dashboard"] = await browser.Page.Context.NewPageAsync();
        await dashboard.GotoAsync($"{address}/dashboard/?segment={Uri.EscapeDataString("größe <1>")}#/grainDetails");

        await BothSayAsync("#rum-health", "^Warning: .*größe <1>.* went back to snapshot nightly");
        await Assertions.Expect(dashboard.Locator("#content pre")).ToContainTextAsync("\"größe <1>\"");
        await ShootAsync("returned");
        await browser.Page.ClickAsync("button[name=acknowledge]");
        await BothSayAsync("#rum-health", "^Healthy: (?!.*nightly)");
    }

    private Task StartAsync(int silo)
    {
        _silos.Start(silo, "--name", $"silo-{silo}");
        return _silos.ReadyAsync(silo);
    }

    private async Task FillMapAsync()
    {
        using var map = new RumSharedMap(
            new() { Name = "carts", Endpoints = $"127.0.0.1:{_silos.Address(0).Port + 60}" }
        );
        for (int i = 0; i < 30; i++)
            await map.SetAsync($"user{i}", new byte[100]);
        await map.SetAsync("gone", new byte[1]);
        await map.RemoveAsync("gone");
        foreach (string key in (string[])["user1", "user2", "user3", "gone"])
            await map.GetAsync(key);
    }

    private async Task BothSayAsync(string selector, string pattern)
    {
        foreach ((string name, IPage page) in _pages)
        {
            string text = "";
            await Eventually.Async(
                async () => Regex.IsMatch(text = await page.InnerTextAsync(selector), pattern, RegexOptions.Singleline),
                $"/{name} shows {pattern}",
                () => text
            );
        }
    }

    private async Task LocateAsync(string name)
    {
        foreach (IPage page in _pages.Values)
            await page.ClickAsync($"button[name=locate][title={name}]");
    }

    private async Task ShootAsync(string state, params int[] otherWidths)
    {
        foreach ((string name, IPage page) in _pages)
        {
            foreach (int width in otherWidths.Append(Width))
            {
                await page.SetViewportSizeAsync(width, 900);
                await Eventually.Async(
                    () => page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"),
                    $"/{name} fits {width} px"
                );
                if (name == "dashboard" && otherWidths.Length > 0)
                {
                    await page.Locator("#content .info-box").First.WaitForAsync();
                    Assert.InRange(await page.Locator("#menu li").CountAsync(), 5, 20);
                    Assert.True(await page.Locator("canvas").EvaluateAllAsync<bool>(ChartsAreLow));
                }
                await page.EvaluateAsync("scrollTo({ top: 0, behavior: 'instant' })");
                string file = $"{state}-{name}{(width == Width ? "" : $"-{width}")}.png";
                await page.ScreenshotAsync(new() { Path = Path.Combine(PageTests.Screenshots, file), FullPage = true });
            }
        }
    }
}
