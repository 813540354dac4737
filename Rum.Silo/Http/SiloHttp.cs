using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Silo.Http;

/// <summary>
/// The silo's web pages: /health/live (the process answers), /health/ready (it is a member and serves), /health (the
/// same as JSON, and which silos the council doesn't hear), /status (the cluster), /stats (its counters), /metrics (the
/// same for Prometheus), /rum (all of it for people). Read-only.
/// </summary>
internal sealed class SiloHttp : IAsyncDisposable
{
    private static readonly TimeSpan StatusPatience = TimeSpan.FromSeconds(2);

    private readonly WebPages _pages;
    private readonly ClusterWatch _watch;

    /// <summary>
    /// Pages at an address; nothing listens before <see cref="StartAsync"/>. A token that isn't empty must be shown by
    /// who reads them.
    /// </summary>
    public SiloHttp(
        IPEndPoint address,
        string token,
        Membership membership,
        ICouncil council,
        LocalView here,
        SiloMetrics metrics,
        ILoggerFactory loggers,
        Func<RequestDelegate?> dashboard,
        TimeSpan restsAfter
    )
    {
        var readings = new SiloReadings(membership, council, here, metrics);
        _watch = new ClusterWatch(council, here, token);
        _pages = new WebPages(address, token, Map, loggers, restsAfter);

        void Map(WebApplication app)
        {
            new RumPage(_watch, here, Names).Map(app);
            new UsageRoutes(_watch, Names).Map(app);
            new HealthRoutes(_watch, membership, Names).Map(app);
            app.MapGet("/health/live", () => Results.Text("live\n"));
            app.MapGet("/health/ready", () =>
                membership.Ready
                    ? Results.Text("ready\n")
                    : Results.Text(
                        $"not ready: {(membership.Trouble.Length > 0 ? membership.Trouble : "not a member yet")}\n",
                        statusCode: StatusCodes.Status503ServiceUnavailable
                    )
            );
            app.MapGet("/health", (CancellationToken aborted) => HealthAsync(membership, council, here, aborted));
            app.MapGet("/stats", () => WebPages.Json(metrics.Report(), ReportJson.Default.StatsReport));
            app.MapGet("/metrics", async (HttpRequest request, CancellationToken aborted) =>
            {
                var values = await readings.ReadAsync(Names?.HasCredentials(request) == true, aborted);
                return Results.Text(PrometheusText.Write(values), PrometheusText.ContentType);
            });
            app.MapGet("/status", (CancellationToken aborted) => StatusAsync(council, aborted));
            app.Map("/dashboard/{**path}", context => dashboard()?.Invoke(context) ?? NoDashboardAsync(context));
            app.MapGet("/rum/api/dashboard", () =>
                Results.Text(dashboard() is null ? "false" : "true", "application/json")
            );
            app.MapGet("/", () =>
                Results.Text(
                    $"rum silo: /rum{(dashboard() is null ? "" : " /dashboard/")} /health /health/live /health/ready "
                        + "/status /stats /metrics\n"
                )
            );
        }
    }

    /// <summary>Whether the web server runs, and its timer with it.</summary>
    public bool Serving => _pages.Serving;

    /// <summary>The dashboard's password, which is accepted in place of the token; empty for none.</summary>
    internal string Password
    {
        init => _pages.Access.Password = value;
    }

    /// <summary>Who sees names; null: nobody.</summary>
    internal NameAccess? Names { get; init; }

    /// <summary>Listens. Throws <see cref="SiloStartException"/> when the address can't be had.</summary>
    public Task StartAsync(CancellationToken stop) => _pages.StartAsync(stop);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _pages.DisposeAsync();
        _watch.Dispose();
    }

    private static Task NoDashboardAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return context.Response.WriteAsync(
            "the dashboard is only available on the orleans plane (rum cluster plane orleans); an embedded "
                + "silo needs AddDashboard() and a DashboardPassword\n"
        );
    }

    // A silo that is silent elsewhere makes this one no less ready, nor does a seat that can't write: only the report
    // names them.
    private static async Task<IResult> HealthAsync(
        Membership membership,
        ICouncil council,
        LocalView here,
        CancellationToken aborted
    )
    {
        ClusterStatus? status = await SiloReadings.TryDescribeAsync(council, aborted);
        HealthReport report = ReportMapper.Report(
            membership.Ready,
            membership.Trouble is { Length: > 0 } trouble ? trouble : here.SeatTrouble,
            status
        );
        return WebPages.Json(
            report,
            ReportJson.Default.HealthReport,
            report.Ready ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable
        );
    }

    private static async Task<IResult> StatusAsync(ICouncil council, CancellationToken aborted)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        patience.CancelAfter(StatusPatience);
        try
        {
            CouncilAnswer answer = await council.AskAsync(new Describe(), patience.Token);
            return answer is StatusAnswer status
                ? WebPages.Json(ReportMapper.Report(status.Status), ReportJson.Default.ClusterReport)
                : Results.Text(
                    $"the council refused: {answer.Message}\n",
                    statusCode: StatusCodes.Status503ServiceUnavailable
                );
        }
        catch (Exception e) when (e is CouncilUnreachableException or OperationCanceledException)
        {
            return Results.Text(
                $"the council did not answer: {e.Message}\n",
                statusCode: StatusCodes.Status503ServiceUnavailable
            );
        }
    }
}
