using System.Net;
using System.Text;
using Rum.Core.Configuration;

namespace Rum.Unit.Tests.Configuration;

/// <summary>Machines files as spreadsheets, shells and people save them say the same as a clean one.</summary>
public sealed class SavedMachinesTests
{
    private const string Clean = "10.0.0.1,aa:bb:cc:dd:ee:01\n10.0.0.2:7500,aa:bb:cc:dd:ee:02\n10.0.0.3\n";

    private static readonly string[] Expected =
    [
        "10.0.0.1:7400 aa:bb:cc:dd:ee:01",
        "10.0.0.2:7500 aa:bb:cc:dd:ee:02",
        "10.0.0.3:7400 ",
    ];

    public static TheoryData<string> Tables =>
        new(
            Clean.Replace(',', ';'),
            Clean.Replace(',', '\t'),
            Clean.Replace(",", "   "),
            Clean.Replace("\n", "\r\n"),
            Clean.Replace('\n', '\r'),
            "\"10.0.0.1\",\"aa:bb:cc:dd:ee:01\"\n\"10.0.0.2:7500\",\"aa:bb:cc:dd:ee:02\"\n\"10.0.0.3\"",
            // One cell a line.
            "\"10.0.0.1,aa:bb:cc:dd:ee:01\"\n\"10.0.0.2:7500,aa:bb:cc:dd:ee:02\"\n\"10.0.0.3\"",
            Clean.Replace("\n", ",,\n") + ",,,\n,,,\n",
            "\uFEFF" + Clean.Replace(",", "\u00A0,\u00A0").Replace("\n", "\u200B\n"),
            "\"# rack 1, left\";\n" + Clean,
            "sep=;\n" + Clean.Replace(',', ';'),
            // Other spellings of MACs.
            "10.0.0.1,aabbccddee01\n10.0.0.2:7500,AABB.CCDD.EE02\n10.0.0.3,\n",
            "10.0.0.1,AA-BB-CC-DD-EE-1\n10.0.0.2:7500,aa:bb:cc:dd:ee:2\n10.0.0.3\n",
            // Headers, and what they allow.
            "ip,mac\n" + Clean,
            "IP-Adresse;MAC-Adresse;\n" + Clean.Replace(',', ';'),
            "IP\n" + Clean,
            "MAC,rack,IP address\naa:bb:cc:dd:ee:01,\"1, left\",10.0.0.1\n"
                + "aa:bb:cc:dd:ee:02,2,10.0.0.2:7500\n,3,10.0.0.3\n",
            "name\tip\tport\tmac\nalpha\t10.0.0.1\t\taa:bb:cc:dd:ee:01\n"
                + "beta\t10.0.0.2\t7500\taa:bb:cc:dd:ee:02\ngamma\t10.0.0.3\n"
        );

    [Theory]
    [MemberData(nameof(Tables))]
    public void ReadsTables(string text)
    {
        foreach (byte[] saved in Encodings(text))
        {
            Assert.True(MachinesFile.TryParse("m", saved, NoNames, out MachinesFile? file, out string error), error);
            Assert.Equal(Expected, file.Machines.Select(m => $"{m.Endpoint} {m.Mac}"));
        }
    }

    [Fact]
    public void ReadsWhatIsNoUtf8()
    {
        Assert.True(
            MachinesFile.TryParse(
                "m",
                [.. "# B"u8, 0xFC, .. "ro\n10.0.0.1"u8, 0xA0, .. ",\n"u8],
                NoNames,
                out MachinesFile? file,
                out string error
            ),
            error
        );
        Assert.Equal(IPEndPoint.Parse("10.0.0.1:7400"), Assert.Single(file.Machines).Endpoint);
    }

    [Theory]
    [InlineData(
        "Machines of hall 2\n10.0.0.1",
        "m:1:1: 'Machines of hall 2' is not a silo; expected ip[:port],mac, or '#' before"
    )]
    [InlineData(
        "10.0.0.1;1122334455",
        "m:1:10: '1122334455' has 10 digits, not 12; expected a MAC address such as aa:bb:cc:dd:ee:ff, "
            + "with colons, so that a spreadsheet"
    )]
    [InlineData(
        "10.0.0.1;aa:bb:cc:dd:ee:01;rack 1",
        "m:1:27: unexpected ';'; expected ip[:port],mac and nothing after it, or a first line that names the columns"
    )]
    [InlineData("ip;port\n10.0.0.1;75OO", "m:2:10: '75OO' is not a port")]
    [InlineData("10.0.0,aabbccddeeff", "m:1:1: '10.0.0' is not an IP address or host name")]
    [InlineData(
        "mac,ip\n\"aa:bb:cc:dd:ee:01\",\"10.0.0.256\"",
        "m:2:22: '10.0.0.256' is not an IP address or host name"
    )]
    public void SaysWhatIsWrong(string text, string expected)
    {
        Assert.False(MachinesFile.TryParse("m", Encoding.UTF8.GetBytes(text), NoNames, out _, out string error));
        Assert.StartsWith(expected, error);
    }

    [Fact]
    public void ANameStandsForAllItsAddresses()
    {
        MachinesFile file = Read("ip,mac\nrum.example:7500,aa:bb:cc:dd:ee:01\nalpha,aa:bb:cc:dd:ee:02\n10.0.0.9\n");
        Assert.Equal(
            ["10.0.0.1:7500 ", "10.0.0.2:7500 ", "10.0.0.1:7400 aa:bb:cc:dd:ee:02", "10.0.0.9:7400 "],
            file.Machines.Select(m => $"{m.Endpoint} {m.Mac}")
        );
        Assert.True(file.HasNames);
        Assert.Empty(file.Unresolved);
        // Two names may share a host; an address that is written twice is a mistake.
        Assert.Equal(2, Read("rum.example\nalpha").Machines.Count);
    }

    [Fact]
    public void NamesWithoutAnAddressAreSaid()
    {
        MachinesFile file = Read("alpha\n  rum-7.rum,aa:bb:cc:dd:ee:01\n");
        Assert.Equal("10.0.0.1:7400", Assert.Single(file.Machines).Endpoint.ToString());
        Assert.Equal("m:2:3: 'rum-7.rum'", Assert.Single(file.Unresolved));
        Assert.Empty(Read("silo").Machines);
        Assert.False(MachinesFile.TryParse("m", "alpha", out _, out string error));
        Assert.StartsWith("m:1:1: 'alpha' is not an IP address", error);
    }

    private static IReadOnlyList<IPAddress> NoNames(string name) =>
        throw new InvalidOperationException($"'{name}' was taken for a host");

    private static MachinesFile Read(string text)
    {
        Assert.True(
            MachinesFile.TryParse("m", Encoding.UTF8.GetBytes(text), Lookup, out MachinesFile? file, out string error),
            error
        );
        return file;

        static IReadOnlyList<IPAddress> Lookup(string name) =>
            name switch
            {
                "rum.example" => [IPAddress.Parse("10.0.0.1"), IPAddress.Parse("10.0.0.2")],
                "alpha" => [IPAddress.Parse("10.0.0.1")],
                _ => [],
            };
    }

    private static IEnumerable<byte[]> Encodings(string text) =>
        [
            Encoding.UTF8.GetBytes(text),
            [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)],
            Encoding.Unicode.GetBytes(text.TrimStart('\uFEFF')),
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
            [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)],
        ];
}
