using System.Text.Json;

namespace Rum.Cluster.Tests.Http;

/// <summary>A receiver of OpenTelemetry that isn't ours: Aspire's dashboard, which tells what it understood.</summary>
internal sealed class Dashboard : TestProcess
{
    private const string Package = "Aspire.Dashboard.Sdk.linux-x64",
        Version = "17.0.0";

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };
    private readonly string _page;

    private Dashboard(string program, string collector, string page)
        : base(
            program,
            ["--contentRoot", Path.GetDirectoryName(program)!],
            new Dictionary<string, string>
            {
                ["ASPNETCORE_URLS"] = page,
                ["ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL"] = collector,
                ["ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS"] = "true",
                ["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true",
                ["DASHBOARD__API__ENABLED"] = "true",
                ["DASHBOARD__API__AUTHMODE"] = "Unsecured",
            }
        ) => (Address, _page) = (collector, page);

    /// <summary>Where it takes messages.</summary>
    public string Address { get; }

    /// <summary>Gets the package and starts it. Skips the test where it can't be had.</summary>
    public static async Task<Dashboard> StartAsync(TemporaryDirectory directory)
    {
        File.WriteAllText(
            directory.File("dashboard.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageDownload Include="{Package}" Version="[{Version}]" /></ItemGroup>
              <Target Name="Where"><Message Importance="high" Text="folder=$(NuGetPackageRoot)" /></Target>
            </Project>
            """
        );
        using NativeProgram restore = NativeProgram.Start(
            "dotnet",
            [],
            "build",
            directory.File("dashboard.csproj"),
            "-restore",
            "-t:Where",
            "-nologo"
        );
        Needs.Installed(await restore.EndAsync() == 0, $"NuGet package {Package} ({restore.Output})");
        string packages = restore.Lines.Single(static line => line.Contains("folder=")).Split("folder=")[1].Trim();
        string program = Path.Combine(packages, Package.ToLowerInvariant(), Version, "tools", "Aspire.Dashboard");
        int port = Ports.Free();
        var dashboard = new Dashboard(program, $"http://127.0.0.1:{port}", $"http://127.0.0.1:{port + 80}");
        await dashboard.SaysAsync("OTLP/HTTP listening on");
        return dashboard;
    }

    /// <summary>Waits until it has metrics of a service.</summary>
    public Task MetricsAsync(string service) =>
        UntilAsync("resources", resources =>
            resources
                .EnumerateArray()
                .Any(one =>
                    one.GetProperty("name").GetString()!.StartsWith(service, StringComparison.Ordinal)
                    && one.GetProperty("hasMetrics").GetBoolean()
                )
        );

    /// <summary>Waits until it has a span of a service.</summary>
    public Task SpanAsync(string service, string name) =>
        UntilAsync("spans", spans =>
            (
                from resource in spans.GetProperty("data").GetProperty("resourceSpans").EnumerateArray()
                where IsOf(resource, service)
                from scope in resource.GetProperty("scopeSpans").EnumerateArray()
                from span in scope.GetProperty("spans").EnumerateArray()
                select span.GetProperty("name").GetString()
            ).Contains(name)
        );

    private static bool IsOf(JsonElement told, string service) =>
        told.GetProperty("resource")
            .GetProperty("attributes")
            .EnumerateArray()
            .Any(attribute =>
                attribute.GetProperty("value").TryGetProperty("stringValue", out JsonElement value)
                && value.GetString() == service
            );

    private async Task UntilAsync(string what, Func<JsonElement, bool> isThere)
    {
        string said = "";
        await Eventually.Async(
            async () =>
            {
                said = await _http.GetStringAsync($"{_page}/api/telemetry/{what}");
                using JsonDocument json = JsonDocument.Parse(said);
                return isThere(json.RootElement);
            },
            $"what it waits for among the {what}",
            () => said
        );
    }
}
