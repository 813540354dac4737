namespace Rum.Tests;

public sealed class ConnectionBoundTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Fact]
    public async Task Clients_beyond_the_limit_of_open_files_get_the_error_of_redis()
    {
        using var first = new RespConnection(server.Port);
        Assert.Equal("+OK\n", first.Ask("SET", "a", "1"));
        IdleConnections.LimitFiles(server.Process.Id, more: 250);
        using (new IdleConnections(server.Port, 400))
        {
            using var refused = new RespConnection(server.Port);
            Assert.Equal("-ERR max number of clients reached\n", refused.Read());
            Assert.Equal(":2\n", first.Ask("INCR", "a"));
        }
        await Eventually.Async(Answers, "new clients are served again");

        bool Answers()
        {
            using var next = new RespConnection(server.Port);
            return next.Ask("PING") == "+PONG\n";
        }
    }
}
