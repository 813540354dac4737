namespace Rum.Tests;

/// <summary>A store keeps the scores of positions that it was created with.</summary>
[Collection("session of the test process")]
public sealed class StoredPositionTests(SharedSilo silo)
{
    // What Redis, and what 5ae6d45e, stores for GEOADD g 13.361389 38.115556 Palermo.
    private const string OfRedis = "3479099956230698",
        Released = "3476004292229755";

    [Theory]
    [InlineData(17, OfRedis), InlineData(16, Released), InlineData(0, Released)]
    public async Task Positions_stay_in_place(int notedBytes, string score)
    {
        string name = $"positions {notedBytes}";
        await using (HostedServer created = await HostedServer.StartAsync(silo, name, 32 << 20))
        {
            using var writer = new RespConnection(created.Port);
            Assert.Equal(":1\n", writer.Ask("ZADD", "g", score, "Palermo"));
            // Released servers noted less, or nothing.
            await using RumFile noted = await created.Files.OpenFileAsync("pages");
            await noted.WriteAsync(notedBytes, new byte[17 - notedBytes]);
            await noted.FlushAsync();
        }
        await using HostedServer hosted = await HostedServer.StartAsync(silo, name, 32 << 20);
        using var client = new RespConnection(hosted.Port);
        Assert.Equal("*1\n$7\nPalermo\n", client.Ask("GEORADIUS", "g", "13.361389", "38.115556", "1", "m"));
        Assert.Equal(":0\n", client.Ask("GEOADD", "g", "CH", "13.361389", "38.115556", "Palermo"));
    }
}
