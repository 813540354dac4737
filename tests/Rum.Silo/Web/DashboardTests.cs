using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Rum.Tests.Web;

/// <summary>Orleans' dashboard of real silos, in a real browser, through a forwarded port.</summary>
public sealed class DashboardTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task ShowsEachSilosMemoryAndLeadsToTheGrainOfASegment()
    {
        Browser.Require();
        await using var site = new Site("--plane", "orleans");
        await site.InitializeAsync();
        await site.Second.WaitForErrorAsync("/rum, Orleans dashboard: http://127.0.0.1:");
        await using RumSegment anonymous = await site.Client.AllocateAsync(128 << 20);
        using var forward = new PortForward(site.Page.Port);
        await using Browser browser = await Browser.OpenAsync(
            new Uri(forward.Address, "/dashboard"),
            ready: "#rum-silos"
        );
        IPage page = browser.Page;

        await browser.UntilAsync(
            "#rum-silos",
            text =>
                Regex.Count(text, @"silo-[ab]\tup\t256 MiB\t[^\n]*\tudp") == 2
                && Regex.IsMatch(text, @"256 MiB\t[^\t]*\t16 MiB"),
            "both silos show their memory and transport"
        );
        await Eventually.Async(
            async () =>
            {
                site.Touch();
                return Regex.IsMatch(await browser.TextAsync("#rum-silos"), @"\t[1-9][\d,]*\t[1-9][\d,]*\tudp");
            },
            "pages read and written are shown as rates"
        );
        await Shoot(page, "dashboard-overview.png");
        Assert.DoesNotContain("Log Stream", await browser.TextAsync("#menu"));

        await page.ClickAsync("#rum-sessions a:has-text('128 MiB')");
        await browser.UntilAsync("#content pre", text => text.Contains("\"Size\": \"128 MiB\""), "the state is shown");
        string state = await browser.TextAsync("#content pre");
        Assert.Contains("\"Copies\": 1", state);
        Assert.Matches(@"""Owner"": ""Rum.Web.Tests:\d+ \(session ", state);
        Assert.Matches(@"""Placement"": \[\s+""silo \d \(silo-[ab]\): \d extent", state);
        await page.Locator("#rum-sessions").WaitForAsync();
        await Shoot(page, "dashboard-state.png");
        await page.ClickAsync("#rum-sessions a");
        await browser.UntilAsync(
            "#content pre",
            text => text.Contains("\"AnonymousMemory\": \"128 MiB\""),
            "so is the session's"
        );

        // Calls are counted while the dashboard is open.
        foreach (
            (string grain, string method) in new[]
            {
                ("Segments.SegmentGrain", "FreeAsync"),
                ("Sessions.SessionGrain", "AllocateAsync"),
            }
        )
        {
            await page.GotoAsync($"{forward.Address}dashboard/#/grain/Rum.Grains.{grain}");
            await Eventually.Async(
                async () =>
                {
                    await (await site.Client.AllocateAsync(1 << 20)).DisposeAsync();
                    return (await browser.TextAsync("#content")).Contains(method);
                },
                $"the page of {grain} shows {method}"
            );
            await Shoot(page, $"dashboard-{method}.png");
        }

        await page.ClickAsync("#menu a:has-text('Silos')");
        await page.ClickAsync("#rum-silos a:has-text('silo-b')");
        await browser.UntilAsync(
            "#content",
            text => text.Contains("Silo Counters") && text.Contains("silo-b\tup\t256 MiB") && !text.Contains("silo-a"),
            "the page of the other silo shows its memory"
        );
        await Shoot(page, "dashboard-silo.png");

        await page.ClickAsync("#rum-link");
        await page.ClickAsync("#segments tr:has-text('4 GiB') a");
        await browser.UntilAsync(
            "#content pre",
            text => text.Contains("\"Size\": \"4 GiB\""),
            "/rum leads to the grain"
        );
        await page.ClickAsync("#rum-link");
        // The counters arrive after Orleans has failed to draw its overview without them.
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.Locator("#dashboard").WaitForAsync();
        page.PageError += (_, _) => failed.TrySetResult();
        await page.RouteAsync("**/DashboardCounters*", async route =>
        {
            await failed.Task;
            await route.ContinueAsync();
        });
        await page.ClickAsync("#dashboard");
        await browser.UntilAsync(
            "#content",
            text => text.Contains("TOTAL ACTIVATIONS") && text.Contains("Remote memory by silo"),
            "the overview is drawn when its counters arrive"
        );
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task TheTokenAndThePasswordEachOpenBothPages()
    {
        Browser.Require();
        using var silo = new TestCluster(
            1,
            "--plane",
            "orleans",
            "--http-token",
            "token",
            "--dashboard-password",
            "password"
        );
        await silo.StartAllAsync();
        using var forward = new PortForward(silo.Address(0).Port + 80);
        foreach (string path in (string[])["/rum", "/rum/api/segments", "/dashboard/", "/dashboard/rum-dashboard.js"])
        {
            foreach (
                string login in (string[])
                    ["", "Bearer password", Basic("rum:"), Basic("rum:wrong"), Basic("other:token")]
            )
                Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(new Uri(forward.Address, path), login));
            foreach (string login in (string[])["Bearer token", Basic("rum:token"), Basic("rum:password")])
                await Eventually.Async(
                    async () => await GetAsync(new Uri(forward.Address, path), login) == HttpStatusCode.OK,
                    $"{login} opens {path}"
                );
        }
        foreach ((string start, string? password) in new[] { ("/rum?token=token", null), ("/rum", "password") })
        {
            await using Browser browser = await Browser.OpenAsync(new Uri(forward.Address, start), password: password);
            await browser.Page.ClickAsync("#dashboard");
            await browser.UntilAsync(
                "#content",
                text => text.Contains("There is no named data.") && text.Contains("256 MiB"),
                "the dashboard opens"
            );
            Assert.Empty(browser.Complaints);
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task FitsNarrowScreens()
    {
        Browser.Require();
        using var silo = new TestCluster(1, "--plane", "orleans");
        await silo.StartAllAsync();
        var dashboard = new Uri($"http://127.0.0.1:{silo.Address(0).Port + 80}/dashboard/");
        foreach (int width in (int[])[390, 960, 1400])
        {
            await using Browser browser = await Browser.OpenAsync(dashboard, width, ready: "#rum-health");
            IPage page = browser.Page;
            foreach ((string route, string own) in new[] { ("", "TOTAL ACTIVATIONS"), ("silos", "Silo Health") })
            {
                await page.GotoAsync($"{dashboard}#/{route}");
                await browser.UntilAsync("#content", text => text.Contains(own), $"Orleans shows {own} at {width} px");
                Assert.Equal(width, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
                await Shoot(page, $"dashboard-{width}-{route}.png");
            }
            if (width < 1400)
                await page.ClickAsync("#sidebar-toggle");
            await page.ClickAsync("#menu a:has-text('Grain Details')");
            Assert.Empty(browser.Complaints);
        }
    }

    private static string Basic(string login) => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}";

    private static async Task<HttpStatusCode> GetAsync(Uri page, string login)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = login.Length > 0 ? AuthenticationHeaderValue.Parse(login) : null;
        using HttpResponseMessage answer = await http.GetAsync(page);
        return answer.StatusCode;
    }

    private static Task Shoot(IPage page, string name) =>
        page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(PageTests.Screenshots, name) });
}
