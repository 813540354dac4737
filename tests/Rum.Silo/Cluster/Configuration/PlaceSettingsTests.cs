using System.Net;
using System.Text;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Configuration;

/// <summary>
/// Which line a silo is, where hosts are named, and where its own address isn't the one that others use.
/// </summary>
public sealed class PlaceSettingsTests
{
    private const string Own = "172.17.0.2";

    private static (SiloSettings? Settings, SiloSettingsReader Reader) Read(
        string machines,
        params (string Key, string Text)[] values
    )
    {
        var reader = new SiloSettingsReader(
            values
                .Append(("machines", "m.csv"))
                .ToDictionary(v => v.Item1, v => new SettingValue(v.Item2, "--" + v.Item1)),
            new Surroundings
            {
                ReadFile = _ => Encoding.UTF8.GetBytes(machines),
                Lookup = Lookup,
                OwnAddresses = static () => [IPAddress.Parse(Own)],
                HasCpu = static _ => true,
            }
        );
        return (reader.Read(), reader);
    }

    private static IReadOnlyList<IPAddress> Lookup(string name) =>
        name switch
        {
            "rum" => [IPAddress.Parse("172.17.0.1"), IPAddress.Parse(Own)],
            "rum-0.rum" => [IPAddress.Parse(Own)],
            "stale" => [IPAddress.Parse("172.17.0.8"), IPAddress.Parse("172.17.0.9")],
            "debian" => [IPAddress.Parse("127.0.1.1")],
            _ => [],
        };

    [Fact]
    public void FindsItselfAmongTheAddressesOfAService()
    {
        SiloSettings settings = Read("rum").Settings!;
        Assert.Equal($"{Own}:7400", settings.Self.ToString());
        Assert.Equal(2, settings.Silos.Count);
        Assert.False(settings.IsAlone);
    }

    [Fact]
    public void WaitsForANameThatMayBeItsOwn()
    {
        (SiloSettings? settings, SiloSettingsReader reader) = Read("rum-8.rum\n10.0.0.1");
        Assert.Null(settings);
        Assert.Empty(reader.Errors);
        Assert.Equal("m.csv:1:1: 'rum-8.rum' is a host name that does not resolve", reader.Unresolved);
        // Other names don't matter, as long as it knows its own.
        settings = Read("rum-8.rum\nrum-0.rum").Settings!;
        Assert.True(settings is { IsAlone: true, HasNames: true });
    }

    [Fact]
    public void WaitsWhileANameHasOnlyTheAddressesOfOthers()
    {
        (SiloSettings? settings, SiloSettingsReader reader) = Read("stale");
        Assert.Null(settings);
        Assert.Empty(reader.Errors);
        Assert.Contains("resolve only to other machines (172.17.0.8:7400, 172.17.0.9:7400)", reader.Unresolved);
    }

    [Fact]
    public void ANameThatMeansTheLoopbackHereIsNoAddressForOthers()
    {
        Assert.Contains(
            "the host in line 1 of m.csv resolves to 127.0.1.1 on this machine (see /etc/hosts), "
                + "which others cannot reach; use --announce",
            Assert.Single(Read("debian\n10.0.0.2").Reader.Errors)
        );
        Assert.Equal(
            ["10.0.0.1:7400", "10.0.0.2:7400"],
            Read("debian\n10.0.0.2", ("announce", "10.0.0.1")).Settings!.Silos.Select(silo => silo.ToString())
        );
    }

    [Theory]
    [InlineData("10.0.0.5", null, "10.0.0.5:7400", "0.0.0.0:7400")]
    [InlineData("10.0.0.5:7401", null, "10.0.0.5:7401", "0.0.0.0:7401")]
    [InlineData("10.0.0.5:7401", "172.17.0.2:7400", "10.0.0.5:7401", "172.17.0.2:7400")]
    [InlineData("[fd00::5]", null, "[fd00::5]:7400", "[::]:7400")]
    public void AnnouncesAnAddressThatIsNotItsOwn(string announce, string? self, string others, string sockets)
    {
        (string, string)[] values = [("announce", announce), .. self is null ? [] : new[] { ("self", self) }];
        (SiloSettings? settings, SiloSettingsReader reader) = Read("10.0.0.5\n10.0.0.5:7401\n[fd00::5]:7400", values);
        Assert.True(settings is not null, string.Join('\n', reader.Errors));
        Assert.Equal(others, settings.Self.ToString());
        Assert.Equal(sockets, settings.Listen.ToString());
        Assert.Equal(others, settings.Name);
    }

    [Theory]
    [InlineData(
        "10.0.0.9",
        "announce: 10.0.0.9:7400 (--announce) is not listed in m.csv; expected one of 10.0.0.5:7400"
    )]
    [InlineData("0.0.0.0", "announce: 0.0.0.0 (--announce) is not an address that others can reach")]
    public void AnnouncesWhatTheFileSays(string announce, string expected) =>
        Assert.Contains(expected, string.Join('\n', Read("10.0.0.5", ("announce", announce)).Reader.Errors));

    [Theory]
    [InlineData(
        "memory",
        "4",
        "memory: '4' (from --memory) is invalid; expected a size such as 4G, 512M, "
            + "1GiB or a number of bytes, at least 1M: 4 without a unit means bytes"
    )]
    [InlineData("memory", "100", "at least 1M: 100 without a unit means bytes")]
    [InlineData("snapshot-every", "10m", "snapshot-every: snapshots need a directory; set --snapshots")]
    [InlineData("snapshot-on-stop", "true", "snapshot-on-stop: snapshots need a directory")]
    public void RefusesWhatWouldComeToNothing(string key, string text, string expected) =>
        Assert.Contains(expected, string.Join('\n', Read("rum", (key, text)).Reader.Errors));

    [Fact]
    public void AWitnessOffersNothingAndMakesNoSnapshots() =>
        Assert.Equal(0, Read("rum", ("memory", "0"), ("snapshot-every", "10m")).Settings!.Memory);
}
