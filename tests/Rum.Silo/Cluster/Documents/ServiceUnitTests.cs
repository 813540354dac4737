using System.Text.RegularExpressions;
using Rum.Silo.Snapshots;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The silo's systemd unit.</summary>
public sealed class ServiceUnitTests
{
    [Fact]
    public void GivesALastSnapshotItsTime()
    {
        Match minutes = Regex.Match(
            File.ReadAllText(Path.Combine(Repository.Root, "eng/deb/rum.service")),
            "^TimeoutStopSec=(\\d+)min$",
            RegexOptions.Multiline
        );
        Assert.True(minutes.Success, "systemd kills after 90 s unless the unit says otherwise");
        Assert.True(TimeSpan.FromMinutes(int.Parse(minutes.Groups[1].Value)) > LastSnapshot.TimeFor(1L << 40));
        Assert.True(LastSnapshot.TimeFor(1L << 40) > TimeSpan.FromHours(9));
    }
}
