namespace Rum.Tests;

/// <summary>Another client sees all of a command or nothing.</summary>
public sealed class IsolationTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("SETRANGE padded 900000 x"), InlineData("SETBIT padded 7200001 1")]
    public Task Padding_is_not_seen_before_the_data(string write) =>
        WhileWritingAsync(
            [
                ["SET", "padded", new('s', 899_999)],
                write.Split(' '),
            ],
            reader => Assert.DoesNotContain('\0', reader.Ask("GETRANGE", "padded", "-1", "-1"))
        );

    [Fact]
    public Task A_part_of_an_mset_is_not_seen() => WhileWritingAsync([SetAll("a"), SetAll("b")], reader =>
        {
            string[] both =
            [
                .. reader.AskAll([
                    ["MULTI"],
                    ["GET", "0"],
                    ["GET", "19999"],
                    ["EXEC"],
                ]),
            ];
            Assert.DoesNotMatch("(?s)a.*b|b.*a", both[^1]);
        });

    private static string[] SetAll(string value) =>
        ["MSET", .. Enumerable.Range(0, 20_000).SelectMany(i => (string[])[$"{i}", value])];

    private async Task WhileWritingAsync(string[][] writes, Action<RespConnection> check)
    {
        using RespConnection writer = new(server.Port),
            reader = new(server.Port);
        Task writing = Task.Run(() =>
        {
            for (int round = 0; round < 30; round++)
                Assert.All(writes, write => Assert.DoesNotMatch("^[-(]", writer.Ask(write)));
        });
        while (!writing.IsCompleted)
            check(reader);
        await writing;
    }
}
