namespace Rum.Tests;

/// <summary>Several clients that wait for each other get what Redis gives them.</summary>
public sealed class ConversationTests(ComparisonTests.Servers servers) : IClassFixture<ComparisonTests.Servers>
{
    // A step is a client's letter and a command. '>' sends one that blocks, '<' reads what the client got unasked.
    [Theory]
    [InlineData("b>BLPOP q 0;c>BLPOP q 0;d>BRPOP x q 0;a RPUSH q 1 2 3 4;a LRANGE q 0 -1;b<;c<;d<")]
    [InlineData("b SELECT 1;b>BLPOP q 0;c>BLPOP q 0;a RPUSH q zero;c<;a SELECT 1;a RPUSH q one;b<")]
    [InlineData("b>BLPOP q 0;a MULTI;a RPUSH q 1;a EVAL return(1) 0;a LLEN q;a LPUSH q 2;a EXEC;b<")]
    [InlineData("b>BLPOP q 0;a EVAL redis.call('rpush','q',1)return(redis.call('lpop','q')) 0;a RPUSH q 2;b<")]
    [InlineData("a RPUSH q 1 2;a WATCH q;b BLPOP q 0;a MULTI;a LLEN q;a EXEC")]
    [InlineData("b>BLMOVE q r LEFT LEFT 0;c>BRPOPLPUSH r s 0;a WATCH s;d RPUSH q 1;d LLEN s;b<;c<;a MULTI;a EXEC")]
    [InlineData("b>BZPOPMIN q 0;c>BLPOP q 0;a RPUSH q 1;c<;a SET q text;a DEL q;a ZADD q 2 m;b<")]
    [InlineData("a SET r text;b>BLMOVE q r LEFT LEFT 0;c>BLPOP q 0;a RPUSH q 1;b<;c<")]
    [InlineData("b>BLPOP q 0;a RPUSH p 1;a RENAME p q;b<;b>BLPOP q 0;a SADD s 2;a SORT s STORE q;b<")]
    [InlineData("b SELECT 2;b>BLMPOP 0 2 p q RIGHT COUNT 2;a RPUSH q 1 2 3;a MOVE q 2;b<")]
    [InlineData("b HELLO 3;b>BZMPOP 0 1 q MAX COUNT 5;a SADD s x y;a ZUNIONSTORE q 1 s;b<;b BLPOP q 0.001")]
    [InlineData("b>BLPOP q 0;a CLIENT UNBLOCK @b;b<;b>BLPOP q 0;a CLIENT UNBLOCK @b ERROR;b<;a CLIENT UNBLOCK @b")]
    [InlineData("b SUBSCRIBE x;c UNSUBSCRIBE;c PSUBSCRIBE x*;a PUBLISH x 1;b<;c<;b UNSUBSCRIBE;a PUBLISH x 2;b GET k")]
    [InlineData("b SUBSCRIBE x;b GET k;b INFO;b PING;b RESET;a PUBLISH x 1;a PUBSUB CHANNELS;b GET k")]
    [InlineData(
        "b SSUBSCRIBE x;a PUBLISH x 1;a SPUBLISH x 2;b<;a PUBSUB SHARDNUMSUB x;a PUBSUB NUMSUB x;b SUNSUBSCRIBE"
    )]
    [InlineData("b HELLO 3;b SUBSCRIBE x;b SET k 1;a MULTI;a PUBLISH y 0;a INCR k;a PUBLISH x 1;a EXEC;b<;b GET k")]
    [InlineData("b SUBSCRIBE ;b PSUBSCRIBE *;a PUBLISH  1;b<;a EVAL return(redis.call('publish','x',2)) 0;b<")]
    public async Task Every_client_gets_the_same(string steps) =>
        Assert.Equal(await PlayAsync(servers.Redis.Port, steps), await PlayAsync(servers.Ours.Port, steps));

    [Fact]
    public async Task Workers_get_every_job_once()
    {
        const int Workers = 4,
            Jobs = 2000;
        string queue = $"{Guid.NewGuid()}";
        Task<List<string>>[] workers =
        [
            .. Enumerable.Range(0, Workers).Select(_ => Task.Factory.StartNew(Work, TaskCreationOptions.LongRunning)),
        ];
        using var client = new RespConnection(servers.Ours.Port);
        string[] jobs = [.. Enumerable.Range(Jobs, Jobs).Select(static job => $"{job}")];
        foreach (string job in jobs.Concat(Enumerable.Repeat("stop", Workers)))
            Assert.StartsWith(":", client.Ask("RPUSH", queue, job));
        Assert.Equal(jobs, (await Task.WhenAll(workers)).SelectMany(static taken => taken).Order());

        List<string> Work()
        {
            using var worker = new RespConnection(servers.Ours.Port);
            List<string> taken = [];
            while (worker.Ask("BLPOP", queue, "0").Split('\n')[^2] is not "stop" and string job)
                taken.Add(job);
            return taken;
        }
    }

    private static async Task<List<string>> PlayAsync(int port, string steps)
    {
        using RespConnection a = new(port),
            b = new(port),
            c = new(port),
            d = new(port),
            watcher = new(port);
        Assert.Equal("+OK\n", watcher.Ask("FLUSHALL"));
        await Eventually.Async(() => watcher.Ask("PUBLISH", "x", "") == ":0\n", "earlier subscribers have gone");
        string id = b.Ask("CLIENT", "ID")[1..^1];
        List<string> heard = [];
        int blocked = 0;
        foreach (string step in steps.Split(';'))
        {
            RespConnection client = ((RespConnection[])[a, b, c, d])[step[0] - 'a'];
            if (step[1] != '<')
                client.Send(step[2..].Replace("@b", id).Split(' '));
            if (step[1] == '>')
            {
                string expected = $"blocked_clients:{++blocked}\r";
                await Eventually.Async(() => watcher.Ask("INFO", "clients").Contains(expected), "the client waits");
                continue;
            }
            string reply = client.Read();
            blocked -= step[1] == '<' ? 1 : 0;
            heard.Add($"{step}: {(step.Contains("HELLO") ? reply[..1] : reply)}");
        }
        return heard;
    }
}
