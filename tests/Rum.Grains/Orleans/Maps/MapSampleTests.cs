using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class MapSampleTests(MapCluster cluster, ITestOutputHelper output)
{
    [Fact]
    public async Task Two_instances_of_the_web_sample_share_a_session()
    {
        string[] urls = [$"http://127.0.0.1:{Ports.Free()}", $"http://127.0.0.1:{Ports.Free()}"];
        using Sample first = Start("WebSessions", "web_sessions", "--urls", urls[0]),
            second = Start("WebSessions", "web_sessions", "--urls", urls[1]);
        await first.SaysAsync("Application started");
        await second.SaysAsync("Application started");
        using HttpClient browser = new() { Timeout = Eventually.Patience },
            anotherBrowser = new() { Timeout = Eventually.Patience };
        for (int visit = 1; visit <= 4; visit++)
            Assert.Equal($"visit {visit}\n", await browser.GetStringAsync(urls[visit % 2]));
        Assert.Equal("visit 1\n", await anotherBrowser.GetStringAsync(urls[0]));
        await first.KillAsync();
        Assert.Equal("visit 5\n", await browser.GetStringAsync(urls[1]));
    }

    /// <summary>Ten times its memory is over a gigabyte, which only the long form stores.</summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task The_Orleans_sample_verifies_state_that_is_a_multiple_of_its_memory()
    {
        string times = Soak.Runs ? "10" : "0.1";
        using Sample sample = Start("GrainState", "grain_state", "--times", times, "--port", $"{Ports.Free()}");
        Assert.True(await sample.ExitAsync(Soak.Or(180, 1800)) == 0, sample.Said);
        output.WriteLine(sample.Said);
        Assert.InRange(
            double.Parse(
                Regex.Match(sample.Said, @"verified .*: ([\d.]+) times").Groups[1].Value,
                CultureInfo.InvariantCulture
            ),
            double.Parse(times, CultureInfo.InvariantCulture),
            20
        );
    }

    // artifacts/bin/PROJECT/CONFIGURATION
    private Sample Start(string project, string name, params string[] arguments)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        string program = Path.Combine(own.Parent!.Parent!.FullName, project, own.Name, $"{name}.dll");
        return new Sample([program, "--endpoints", cluster.Endpoints, "--key-file", cluster.Key("web"), .. arguments]);
    }

    private sealed class Sample(string[] arguments) : TestProcess("dotnet", arguments, []);
}
