using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.Silo.Http;
using Rum.Silo.Reporting;

namespace Rum.Servers;

/// <summary>
/// The web pages of a server: /health/live (needs no restart), /health/ready (clients can come), /health (the same
/// as JSON), /stats (its counters), /metrics (the same for Prometheus). A collector of OpenTelemetry is told the same.
/// </summary>
internal sealed partial class ServerPages : IAsyncDisposable
{
    private static readonly TimeSpan RestsAfter = TimeSpan.FromSeconds(10);

    private readonly string _program;
    private readonly ServerSettings _settings;
    private readonly Func<ServerState> _state;
    private readonly Func<IReadOnlyDictionary<string, long>> _counters;
    private readonly ServerMetrics _metrics;
    private readonly ILoggerFactory _loggers;
    private readonly WebPages? _pages;
    private OtlpSender? _otlp;

    /// <summary>Those of a server. Where there is a token, who reads more than /health must show it.</summary>
    public ServerPages(
        string program,
        ServerSettings settings,
        Func<ServerState> state,
        Func<IReadOnlyDictionary<string, long>> counters,
        ServerMetrics metrics,
        ILoggerFactory loggers
    )
    {
        (_program, _settings, _state, _counters, _metrics, _loggers) = (
            program,
            settings,
            state,
            counters,
            metrics,
            loggers
        );
        _pages = settings.Http is null
            ? null
            : new WebPages(settings.Http, settings.HttpToken, Map, loggers, RestsAfter);
    }

    /// <summary>Listens. Throws when the address can't be had.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        if (_settings.Otlp is { } collector)
            _otlp = new OtlpSender(collector, _program, _settings.Name, _ => Task.FromResult(Read(_state())), _loggers);
        if (_pages is not null)
            await _pages.StartAsync(stop);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_otlp is not null)
            await _otlp.DisposeAsync();
        if (_pages is not null)
            await _pages.DisposeAsync();
    }

    private IReadOnlyList<(Metric Metric, long Value)> Read(ServerState state) =>
        _metrics.Read(state.IsReady, state.IsServing ? _counters() : null);

    private void Map(WebApplication app)
    {
        app.MapGet("/", () => Results.Text($"{_program}: /health /health/live /health/ready /stats /metrics\n"));
        app.MapGet("/health/live", () => Live(_state()));
        app.MapGet("/health/ready", () => Ready(_state()));
        app.MapGet(StandbyPages.Path, () => Ready(_state()));
        app.MapGet("/health", () => HealthOf(_state()));
        app.MapGet("/stats", () => StatsOf(_state()));
        app.MapGet("/metrics", () => MetricsOf(_state()));
    }

    private static int Status(ServerState state) =>
        state.IsReady ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;

    private static IResult Live(ServerState state) =>
        state.IsLive
            ? Results.Text("live\n")
            : Results.Text(
                $"the silos have not answered for {state.CutOffFor.TotalMinutes:0} minutes; restart this server\n",
                statusCode: StatusCodes.Status503ServiceUnavailable
            );

    private static IResult Ready(ServerState state) =>
        Results.Text(state.IsReady ? "ready\n" : $"not ready: {state.Trouble}\n", statusCode: Status(state));

    private IResult HealthOf(ServerState state) =>
        WebPages.Json(new Health(_settings.Name, state.IsReady, state.Trouble), Reports.Default.Health, Status(state));

    private IResult StatsOf(ServerState state) =>
        state.IsServing
            ? WebPages.Json(new Stats(_settings.Name, _counters()), Reports.Default.Stats)
            : Results.Text($"{state.Trouble}\n", statusCode: StatusCodes.Status503ServiceUnavailable);

    private IResult MetricsOf(ServerState state) =>
        Results.Text(PrometheusText.Write(Read(state)), PrometheusText.ContentType);

    /// <summary>What /health says.</summary>
    internal sealed record Health(string Name, bool Ready, string Trouble);

    /// <summary>What /stats says.</summary>
    internal sealed record Stats(string Name, IReadOnlyDictionary<string, long> Counters);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(Health)), JsonSerializable(typeof(Stats))]
    private sealed partial class Reports : JsonSerializerContext;
}

/// <summary>How a server is.</summary>
/// <param name="IsServing">Whether it has begun.</param>
/// <param name="IsReady">Whether clients can come.</param>
/// <param name="Trouble">What is wrong, for a person; empty: nothing.</param>
/// <param name="CutOffFor">For how long the silos have not confirmed that the store is this server's.</param>
internal readonly record struct ServerState(bool IsServing, bool IsReady, string Trouble, TimeSpan CutOffFor)
{
    private static readonly TimeSpan CutOffMax = TimeSpan.FromMinutes(5);

    /// <summary>
    /// False after a long outage. The silos may be back with other addresses or keys, which only a restart picks up.
    /// </summary>
    public bool IsLive => CutOffFor < CutOffMax;
}
