using System.Security.Cryptography.X509Certificates;

namespace Rum.Tests;

/// <summary>A client that disconnects while it waits for a job takes none.</summary>
public sealed class DeadWorkerTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("BRPOP @ 0", "LPUSH @ job")]
    [InlineData("BLPOP @ 600", "RPUSH @ job")]
    [InlineData("BLMOVE @ taken LEFT LEFT 0", "RPUSH @ job")]
    [InlineData("BLMPOP 0 1 @ LEFT", "RPUSH @ job")]
    [InlineData("BZPOPMIN @ 0", "ZADD @ 1 job")]
    [InlineData("BZMPOP 0 1 @ MIN", "ZADD @ 1 job")]
    public Task The_job_goes_to_the_next_worker(string wait, string push) => CheckAsync(server.Port, null, wait, push);

    internal static async Task CheckAsync(int port, X509Certificate2? certificate, string wait, string push)
    {
        string queue = $"{Guid.NewGuid():N}",
            waiting = RespConnection.Form(wait.Replace("@", queue).Split(' '));
        using RespConnection client = new(port, certificate),
            next = new(port, certificate);
        using (var dead = new RespConnection(port, certificate))
        {
            // The second wait must not begin when the first is cancelled.
            dead.Write(
                RespConnection.Form("CLIENT", "SETNAME", queue) + RespConnection.Form("PING") + waiting + waiting
            );
            await Eventually.Async(() => client.Ask("CLIENT", "LIST").Contains(queue), "the worker is listed");
            next.Write(waiting);
        }
        await Eventually.Async(() => !client.Ask("CLIENT", "LIST").Contains(queue), "the worker's connection is gone");
        Assert.Equal(":1\n", client.Ask(push.Replace("@", queue).Split(' ')));
        Assert.Contains("job", next.Read());
    }
}
