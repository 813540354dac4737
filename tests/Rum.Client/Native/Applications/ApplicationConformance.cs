using System.Net;
using System.Text.Json;

namespace Rum.Native.Tests.Applications;

/// <summary>How every application takes settings, logs, shows its health, stands by and stops.</summary>
public abstract class ApplicationConformance(string program, NativePrograms programs)
{
    private const string Runs = "\"event\":\"Serves\"",
        StandsBy = "standing by until the other ";

    private string Prefix => $"{program.Replace('-', '_').ToUpperInvariant()}_";

    [Fact]
    public async Task An_option_wins_over_a_variable_and_that_over_the_file_and_all_that_is_wrong_is_said()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.File("settings.json");
        File.WriteAllText(file, """{ "copies": 9, "lease": "file", "log-level": "file", "stanby": true, /* why */ }""");
        using var wrong = new ApplicationProcess(
            Command("--config", file, "--log-level=option"),
            (Prefix + "LEASE", "variable"),
            (Prefix + "LOG_LEVEL", "variable"),
            (Prefix + "NAEM", "x")
        );
        Assert.Equal(2, await wrong.ExitAsync());
        string[] errors =
        [
            $"{file}: 'stanby' is not a setting of {program}; did you mean standby? See: {program} --help",
            $"environment variable {Prefix}NAEM is not a setting of {program}; did you mean {Prefix}NAME? "
                + $"See: {program} --help",
            $"copies: '9' (from {file}) is invalid; expected a number from 1 to 5",
            $"lease: 'variable' (from {Prefix}LEASE) is invalid; "
                + "expected a time such as 10s, 500ms or 2m, from 1s to 1h",
            "log-level: 'option' (from --log-level) is invalid; expected one of info, error, warn, debug",
        ];
        Assert.Equal(errors.Select(error => $"{program}: {error}"), wrong.Log);
    }

    [Fact]
    public async Task The_help_names_the_same_options()
    {
        using var help = new ApplicationProcess(Command("--help"));
        Assert.Equal(0, await help.ExitAsync());
        foreach (string option in "name machines copies standby lease http otlp log-level log-format config".Split(' '))
            Assert.Contains($"  --{option} ", help.Output);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task One_of_a_name_runs_and_a_standby_takes_over_when_that_is_stopped_or_killed()
    {
        int port = Ports.Free();
        // However busy the machine is, it keeps its name.
        using ApplicationProcess first = Start(port, "--lease", "2m");
        await first.SaysAsync(Runs);
        await ShowsItsHealthAsync(port);

        using ApplicationProcess refused = Start(port);
        using ApplicationProcess second = Start(port, "--standby");
        await second.SaysAsync(StandsBy);
        Assert.Equal(1, await refused.ExitAsync());
        Assert.Matches(
            $@"^{program}: another .* 'one': .*:{first.Id}\)\. Start this one with --standby",
            refused.Log[^1]
        );

        Assert.Equal(0, await first.StopAsync());
        Assert.Contains(first.Log.Select(MessageOf).ToArray(), static message => message.StartsWith("stopping"));
        await second.SaysAsync(Runs);

        using ApplicationProcess third = Start(port, "--standby", "--log-format", "text");
        await third.SaysAsync(StandsBy);
        Assert.Matches($@"^\d\d:\d\d:\d\d\.\d{{3}} info  {StandsBy}.*:{second.Id}\)", third.Log[^1]);
        await second.KillAsync();
        await Eventually.Async(
            async () => (await RumProcess.GetAsync(port, "/health/ready")).Status == HttpStatusCode.OK,
            "the third is ready",
            () => third.Said
        );
        Assert.Equal(0, await third.StopAsync());
    }

    /// <summary>What runs it with these settings until it is stopped.</summary>
    protected abstract string[] Command(params string[] settings);

    /// <summary>What it is told of the port for its clients.</summary>
    protected virtual string[] Listening(int port) => ["--port", $"{port}"];

    /// <summary>The command of one that is written in C#.</summary>
    protected string[] Dotnet(string[] settings) =>
        ["dotnet", Path.Combine(AppContext.BaseDirectory, $"{program}.dll"), .. settings];

    private ApplicationProcess Start(int port, params string[] more) =>
        new(
            Command(["--name", "one", "--http", $"127.0.0.1:{port + 80}", .. Listening(port), .. more]),
            (Prefix + "MACHINES", programs.Machines),
            (Prefix + "LOG_FORMAT", "json"),
            ("RUM_START_TIMEOUT", "60s")
        );

    private async Task ShowsItsHealthAsync(int port)
    {
        Assert.Equal((HttpStatusCode.OK, "live\n"), await RumProcess.GetAsync(port, "/health/live"));
        Assert.Equal((HttpStatusCode.OK, "ready\n"), await RumProcess.GetAsync(port, "/health/ready"));
        using JsonDocument health = await JsonAsync(port, "/health");
        using JsonDocument stats = await JsonAsync(port, "/stats");
        Assert.Equal(
            "name=one ready=True trouble=",
            string.Join(' ', health.RootElement.EnumerateObject().Select(static it => $"{it.Name}={it.Value}"))
        );
        Assert.NotEmpty(stats.RootElement.GetProperty("counters").EnumerateObject());
        Assert.Contains($"\n{Prefix.ToLowerInvariant()}ready 1\n", (await RumProcess.GetAsync(port, "/metrics")).Text);
        Assert.Equal(HttpStatusCode.NotFound, (await RumProcess.GetAsync(port, "/absent")).Status);
    }

    private static async Task<JsonDocument> JsonAsync(int port, string path) =>
        JsonDocument.Parse((await RumProcess.GetAsync(port, path)).Text);

    private static string MessageOf(string line)
    {
        using var said = JsonDocument.Parse(line);
        Assert.Equal(
            ["time", "level", "category"],
            said.RootElement.EnumerateObject().Take(3).Select(static it => it.Name)
        );
        return said.RootElement.GetProperty("message").GetString()!;
    }
}

public sealed class KvsConformanceTests(NativePrograms programs) : ApplicationConformance("rum-kvs", programs)
{
    protected override string[] Command(params string[] settings) => Dotnet(["--memory", "64M", .. settings]);
}

public sealed class S3ConformanceTests(NativePrograms programs) : ApplicationConformance("rum-s3", programs)
{
    protected override string[] Command(params string[] settings) => Dotnet(settings);
}

public sealed class LuaConformanceTests(NativePrograms programs) : ApplicationConformance("rum-lua", programs)
{
    private readonly string _lua = programs.CompileLua();

    protected override string[] Command(params string[] settings) => [_lua, .. settings, "-e", "io.read()"];

    protected override string[] Listening(int port) => [];
}
