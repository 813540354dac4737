using Rum.Cluster.Tests.Processes;
using Rum.Silo.Http;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Http;

public sealed class SiloPagesTests
{
    [Theory]
    [InlineData("http://127.0.0.1:7480", "here", "up", "")]
    [InlineData("http://127.0.0.1:7480", "elsewhere", "up", "listen on loopback only")]
    [InlineData("http://10.0.0.1:7480", "elsewhere", "up", "")]
    [InlineData("http://10.0.0.1:7480", "elsewhere", "left", "it has left")]
    [InlineData("", "here", "up", "endpoints are off")]
    public void SaysWhichPagesCantBeHadFromHere(string http, string host, string state, string expected)
    {
        var silo = new SiloReport(
            1,
            "a",
            state,
            "",
            "10.0.0.1:7400",
            http,
            "",
            host,
            "",
            "",
            false,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0
        );
        string why = SiloPages.WhyNot(silo, "here");
        if (expected.Length == 0)
            Assert.Empty(why);
        else
            Assert.Contains(expected, why);
    }

    [Fact]
    public async Task CountersOfASiloWithATokenAreShownToWhoHasIt()
    {
        int port = Ports.Free();
        var token = new Dictionary<string, string> { ["RUM_SILO_HTTP_TOKEN"] = "secret" };
        using RumProcess silo = RumProcess.Start(
            token,
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{port}",
            "--memory",
            "64M"
        );
        await Eventually.Async(() => silo.Output.Contains("The silo runs"), "the silo runs", () => silo.Errors);

        using RumProcess knows = RumProcess.Start(token, "stats", "--silo", $"127.0.0.1:{port}");
        Assert.True(await knows.ExitAsync() == 0, knows.Errors);
        Assert.Contains("rum.silo.frames.free", knows.Output);
        (int exit, string output, string errors) = await RumProcess.RunAsync("stats", "--silo", $"127.0.0.1:{port}");
        Assert.Equal(1, exit);
        Assert.Empty(output);
        Assert.Contains("require a token (RUM_SILO_HTTP_TOKEN)", errors);
    }
}
