using System.Net;
using System.Text.Json.Nodes;

namespace Rum.Tests.Web;

public sealed class ChartTests : IDisposable
{
    private const int Silos = 3;

    private readonly TestCluster _silos = new(Silos, "--plane", "orleans") { Seats = true };

    public void Dispose() => _silos.Dispose();

    [Fact]
    [Trait("kind", "long")]
    public async Task AProgramsChartsSurviveAnElectionAndADrainOfItsGrainsSilo()
    {
        Browser.Require();
        Needs.FaultsInSystemCalls();
        await _silos.StartAllAsync();
        using var job = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_MACHINES"] = _silos.Machines },
            [
                .. "run --require --copies 2 --cache 24M -- perl -e".Split(' '),
                "$m = 'x' x (40 << 20); while (1) { vec($m, rand(40 << 20), 8)++; select undef, undef, undef, 0.02 }",
            ]
        );
        await using Browser browser = await Browser.OpenAsync(Page(0), width: 1280, ready: "body");
        int leader = await LeaderAsync();
        Chart chart = await WaitAsync(browser, leader, it => it.Seconds.Length >= 3 && it.Silo != leader);
        int[] known = [chart.Seconds[^1]];

        await _silos.RestartAsync(leader);
        int next = await LeaderAsync();
        chart = await WaitAsync(browser, next, it => Continues(it, known) && it.Silo != next);

        (int drained, known) = (chart.Silo, [.. known, chart.Seconds[^1]]);
        (int exit, _, string errors) = await RumProcess.RunAsync(
            "silo",
            "drain",
            $"{_silos.Address(drained)}",
            "--machines",
            _silos.Machines
        );
        Assert.True(exit == 0, errors);
        await _silos.Silo(drained).ExitAsync();
        await WaitAsync(browser, next, it => Continues(it, known) && it.Silo != drained);
        await browser.Page.ScreenshotAsync(
            new() { Path = Path.Combine(PageTests.Screenshots, "charts-after-drain.png"), FullPage = true }
        );
        Assert.False(job.HasExited, job.Errors);
    }

    private static bool Continues(Chart chart, int[] known) =>
        chart.Seconds.Any(it => it <= known[0]) && chart.Seconds[^1] > known[^1];

    // Waits for the report, and then until the page draws all of its points.
    private async Task<Chart> WaitAsync(Browser browser, int silo, Func<Chart, bool> condition)
    {
        Chart? chart = null;
        await Eventually.Async(
            async () => (chart = await ReadAsync(silo)) is not null && condition(chart),
            "the grain has the program's history",
            () => $"silo {chart?.Silo}, seconds {string.Join(' ', chart?.Seconds ?? [])}"
        );
        await browser.Page.GotoAsync(Page(silo).ToString());
        await Eventually.Async(
            async () =>
                await browser.Page.Locator(".usage-charts polyline").First.EvaluateAsync<int>("it => it.points.length")
                >= chart!.Seconds.Length,
            "the page draws it"
        );
        return chart!;
    }

    private async Task<Chart?> ReadAsync(int silo) =>
        await _silos.GetAsync(silo, "/rum/api/usage") is (HttpStatusCode.OK, var text)
        && JsonNode.Parse(text)!["detail"] is { } detail
        && $"{detail["program"]!["watched_by"]}" == "grain"
            ? new Chart(
                IndexOf($"{detail["program"]!["grain_silo"]}"),
                [.. detail["history"]!.AsArray().Select(static it => (int)it!["second"]!)]
            )
            : null;

    private async Task<int> LeaderAsync() =>
        IndexOf((await _silos.StatusAsync()).Council.Single(static it => it.Role == "leader").Endpoint);

    private int IndexOf(string endpoint) =>
        Enumerable.Range(0, Silos).Single(it => $"{_silos.Address(it)}" == endpoint);

    private Uri Page(int silo) => new($"http://127.0.0.1:{_silos.Address(silo).Port + 80}/rum");

    private sealed record Chart(int Silo, int[] Seconds);
}
