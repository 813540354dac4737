using System.Text.Json;
using Rum.Pager.Session;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Programs;

/// <summary>The web pages of a program in C: those of a server, with the library's counters.</summary>
internal sealed class ProgramPages(ProgramSettings settings, RumRuntime runtime)
{
    public WebAnswer Answer(string path)
    {
        bool ready = runtime.Council.IsFresh;
        string status = ready ? WebAnswer.Ok : WebAnswer.Unavailable,
            trouble = ready ? "" : "the silos do not answer";
        return path switch
        {
            "/health/live" => new("live\n"),
            "/health/ready" => new(ready ? "ready\n" : $"not ready: {trouble}\n", Status: status),
            "/health" => Named($"\"ready\":{(ready ? "true" : "false")},\"trouble\":\"{trouble}\"", status),
            "/stats" => Named($"\"counters\":{runtime.Statistics.Describe(json: true).TrimEnd()}", WebAnswer.Ok),
            "/metrics" => new(Metrics(ready), WebAnswer.Prometheus),
            _ => new(
                $"{settings.Program}: /health /health/live /health/ready /stats /metrics\n",
                Status: path == "/" ? WebAnswer.Ok : WebAnswer.NotFound
            ),
        };
    }

    private WebAnswer Named(string members, string status) =>
        new($"{{\"name\":\"{JsonEncodedText.Encode(settings.Name)}\",{members}}}\n", WebAnswer.Json, status);

    private string Metrics(bool ready) =>
        ClientMetric.Write(
            [new("ready", "ready", "{program}", "1 while the silos answer it, else 0", ready ? 1 : 0)],
            settings.Program.Replace('-', '_') + "_"
        ) + ClientMetric.Write(runtime.Statistics.Measure());
}
