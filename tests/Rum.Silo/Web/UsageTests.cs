using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Rum.FastPath.Keys;

namespace Rum.Tests.Web;

/// <summary>An operator's view of three silos with keys, two tenants, a thrashing job and a map.</summary>
public sealed class UsageTests : IDisposable
{
    private const string Forgotten = "<img src=x onerror=fail()> \"orders\"";

    // It pauses to leave the processors to the silos, and still waits several times the 5% that count as noticeable.
    private const string Thrash =
        "while (1) { vec($m, rand(40 << 20), 8)++ for 1..100; select undef, undef, undef, 0.01 }";

    private readonly TemporaryDirectory _keys = new();
    private readonly TestCluster _silos;

    public UsageTests()
    {
        ClusterKeys.Create(_keys.File("root"));
        _silos = new(3, "--plane", "orleans", "--dashboard-password", "secret")
        {
            Seats = true,
            KeyFile = _keys.File("root"),
        };
    }

    public void Dispose()
    {
        _silos.Dispose();
        _keys.Dispose();
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task TheDashboardFindsTheForgottenSegmentAndTheProgramThatNeedsMemory()
    {
        Browser.Require();
        Needs.FaultsInSystemCalls();
        await _silos.StartAllAsync();
        foreach (string tenant in (string[])["web", "batch"])
            File.WriteAllText(
                _keys.File(tenant),
                await RumAsync("key", "tenant", tenant, "--key-file", _silos.KeyFile!)
            );
        await RumAsync("tenant", "quota", "batch", "--memory", "500M");
        await LeaveDataAsync();
        using RumProcess job = Start(
            "batch",
            "run",
            "--require",
            "--copies",
            "2",
            "--cache",
            "24M",
            "--label",
            "nightly",
            "--",
            "perl",
            "-e",
            Thrash
        );
        await using Browser browser = await Browser.OpenAsync(
            Address(2, "/dashboard/"),
            width: 1280,
            ready: "#rum-memory",
            password: "secret"
        );

        await FindsBothAsync(browser);
        await browser.Page.Locator(".usage-charts polyline").First.WaitForAsync();
        Assert.Matches("batch\t.* of 500 MiB", await browser.TextAsync("#rum-memory"));
        Assert.Contains($"{Environment.UserName}@{Environment.MachineName}", await browser.TextAsync("#rum-sessions"));
        await browser.UntilAsync("#rum-segments", text => text.Contains("WW\t1 MiB"), "sparse pages are attributed");
        Assert.Single(Regex.Matches(await browser.TextAsync("#rum-segments"), "\tmap\t"));
        await browser.UntilAsync("#rum-silos", text => text.Contains("udp"), "the silos are listed");
        await AssertFitsAsync(browser.Page, "usage-dashboard.png");
        await AssertOtherViewsAsync();

        await browser.Page.ClickAsync(".usage-findings a");
        await browser.UntilAsync("#content pre", text => text.Contains("orders"), "the segment's grain is shown");
        await browser.Page.ClickAsync("#rum-sessions a:has-text('nightly')");
        await browser.UntilAsync("#content pre", text => text.Contains("nightly"), "the program's grain is shown");
        await browser.Page.GotoAsync(Address(2, "/rum/login").ToString());
        await browser.UntilAsync(
            "#event-list",
            text => text.Contains("map 'carts' of tenant web"),
            "events have names"
        );
        await AssertFitsAsync(browser.Page, "usage-rum.png");

        Assert.Empty(browser.Complaints);

        int leader = await LeaderAsync();
        await _silos.Silo(leader).KillAsync();
        await browser.Page.GotoAsync(Address((leader + 1) % 3, "/rum/login").ToString());
        await FindsBothAsync(browser);
    }

    private static Task FindsBothAsync(Browser browser) =>
        browser.UntilAsync(
            ".usage-findings",
            text =>
                text.Contains($"no program has open: {Forgotten}")
                && Regex.IsMatch(text, @"Needs more local memory: perl:\d+ \(nightly\)"),
            "the segment and the program are named"
        );

    private static async Task AssertFitsAsync(IPage page, string screenshot)
    {
        await page.ScreenshotAsync(new() { Path = Path.Combine(PageTests.Screenshots, screenshot), FullPage = true });
        const string CutOff = "all => all.filter(it => it.scrollWidth > it.clientWidth).map(it => it.innerText)";
        Assert.Empty(await page.Locator("html, .usage, .usage-scroll").EvaluateAllAsync<string[]>(CutOff));
    }

    private async Task LeaveDataAsync()
    {
        string key = _keys.File("web");
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = _silos.Machines, KeyFile = key }
        );
        await (await client.AllocateAsync(48 << 20, RumAllocation.Named(Forgotten) with { Copies = 2 })).DisposeAsync();
        await using RumSegment sparse = await client.AllocateAsync(
            1 << 30,
            RumAllocation.Named(new string('W', 255)) with
            {
                Sparse = true,
            }
        );
        sparse.Write(0, Enumerable.Repeat((byte)1, 1 << 20).ToArray());
        using var map = new RumSharedMap(
            new()
            {
                Name = "carts",
                KeyFile = key,
                Endpoints = $"127.0.0.1:{_silos.Address(0).Port + 60}",
            }
        );
        await Task.WhenAll(Enumerable.Range(0, 32).Select(async i => await map.SetAsync($"user{i}", new byte[100])));
    }

    private async Task AssertOtherViewsAsync()
    {
        Assert.Matches("(?s)nightly.*orders.*carts", await RumAsync("top", "--once"));
        Assert.Contains("\"label\": \"nightly\"", await RumAsync("session", "list", "--json"));
        using var http = new HttpClient();
        string[] reports = ["usage", "usage?search=order", "overview", "local", "segments", "sessions"];
        foreach (string path in reports.Select(static it => $"/rum/api/{it}").Concat(["/metrics", "/status", "/stats"]))
            Assert.DoesNotMatch("orders|carts|nightly|rand", await http.GetStringAsync(Address(0, path)));
        foreach (string route in (string[])["usage", "segments"])
        {
            Uri search = Address(0, $"/rum/api/{route}?search={Uri.EscapeDataString(Forgotten)}");
            Assert.Contains(route == "usage" ? "\"data\":[]" : "\"segments\": []", await http.GetStringAsync(search));
        }
        Assert.Equal(HttpStatusCode.Unauthorized, (await _silos.GetAsync(0, "/rum/login")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await _silos.GetAsync(0, "/rum/api/usage?rows=1001")).Status);

        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String("rum:secret"u8)
        );
        string metrics = await http.GetStringAsync(Address(await LeaderAsync(), "/metrics"));
        Assert.Contains("rum_usage_data_bytes{name=\"carts\",kind=\"map\",tenant=\"web\",", metrics);
        MetricsTable.Check(metrics, "rum_usage_");
    }

    private async Task<int> LeaderAsync()
    {
        string endpoint = (await _silos.StatusAsync()).Council.Single(static it => it.Role == "leader").Endpoint;
        return Enumerable.Range(0, 3).Single(silo => $"{_silos.Address(silo)}" == endpoint);
    }

    private Uri Address(int silo, string path) => new($"http://127.0.0.1:{_silos.Address(silo).Port + 80}{path}");

    private RumProcess Start(string key, params string[] arguments) =>
        RumProcess.Start(
            new Dictionary<string, string> { ["RUM_KEY_FILE"] = _keys.File(key), ["RUM_MACHINES"] = _silos.Machines },
            arguments
        );

    private async Task<string> RumAsync(params string[] arguments)
    {
        using RumProcess command = Start("root", arguments);
        Assert.True(await command.ExitAsync() == 0, command.Errors);
        return command.Output;
    }
}
