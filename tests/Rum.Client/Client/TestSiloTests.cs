using System.Net.NetworkInformation;
using System.Text.RegularExpressions;

namespace Rum.Client.Tests;

public class TestSiloTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task Parallel_tests_get_empty_silos_that_ignore_other_clusters_and_exit_with_the_process()
    {
        var foreign = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = "other.csv",
            ["RUM_KEY_FILE"] = "other.key",
            ["RUM_SILO_MACHINES"] = "other.csv",
        };
        using var child = new Child(foreign, "test-silos");
        Assert.True(await child.ExitAsync(300) == 0, child.Said);
        Assert.Contains("visit 1\nvisit 1\nrestored other.csv\nThe silo exited at its start", child.Output);
        Assert.Contains("at most 64T", child.Said);
        string silo = Assert.Single(Regex.Matches(child.Said, @"abandoned Silos=(\S+)")).Groups[1].Value;
        await Eventually.Async(
            () => IPGlobalProperties.GetIPGlobalProperties().GetActiveUdpListeners().All(it => $"{it}" != silo),
            "the abandoned silo exits",
            () => child.Said
        );
    }
}
