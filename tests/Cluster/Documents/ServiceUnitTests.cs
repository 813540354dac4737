using System.Text.RegularExpressions;
using Rum.Silo.Snapshots;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The systemd units, of the document and of the Debian package.</summary>
public sealed class ServiceUnitTests
{
    [Theory]
    [InlineData("docs/OPERATIONS.md")]
    [InlineData("eng/deb/rum.service")]
    public void GivesALastSnapshotItsTime(string file)
    {
        Match minutes = Regex.Match(
            File.ReadAllText(Path.Combine(Repository.Root, file)),
            "^TimeoutStopSec=(\\d+)min$",
            RegexOptions.Multiline
        );
        Assert.True(minutes.Success, "systemd kills after 90 s unless the unit says otherwise");
        Assert.True(TimeSpan.FromMinutes(int.Parse(minutes.Groups[1].Value)) > LastSnapshot.TimeFor(1L << 40));
        Assert.True(LastSnapshot.TimeFor(1L << 40) > TimeSpan.FromHours(9));
    }
}
