using Rum.Cli.Commands;

namespace Rum.Cluster.Tests.Http;

/// <summary><c>rum health</c>, by which containers are looked after.</summary>
public sealed class HealthTests
{
    [Fact]
    public async Task SaysWhetherWhatRunsIsReady()
    {
        int port = Ports.Free(),
            nobody = Ports.Free();
        using RumProcess silo = RumProcess.Start(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{port}",
            "--memory",
            "64M"
        );
        await silo.ReadyAsync(port);
        string pages = $"127.0.0.1:{port + 80}",
            none = $"127.0.0.1:{nobody}";
        // On a busy machine a silo may take longer to answer than a health check waits.
        (int Exit, string Said, string Errors) health = default;
        await Eventually.Async(
            async () => (health = await RumProcess.RunAsync("health", pages, none)) == (0, $"{pages}: ready", ""),
            "it is ready",
            () => $"{health}"
        );
        Assert.Equal((1, "", $"rum: nothing answers at {none}"), await RumProcess.RunAsync("health", none));
    }

    [Theory]
    [InlineData("", "127.0.0.1:7480 127.0.0.1:6459 127.0.0.1:9080")]
    [InlineData("RUM_SILO_HTTP=0.0.0.0:81 RUM_KVS_HTTP=off RUM_S3_PORT=9001", "127.0.0.1:81 127.0.0.1:9081")]
    [InlineData(
        "RUM_SILO_SELF=10.0.0.1:7401 RUM_KVS_HTTP=10.0.0.1 RUM_S3_HTTP=[::]:82",
        "127.0.0.1:7481 10.0.0.1:6459 127.0.0.1:82"
    )]
    public void LooksWhereTheSettingsSay(string variables, string addresses)
    {
        Dictionary<string, string> said = variables
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static one => one.Split('='))
            .ToDictionary(static one => one[0], static one => one[1]);
        Assert.Equal(addresses.Split(' '), HealthCommand.Usual(name => said.GetValueOrDefault(name)));
    }
}
