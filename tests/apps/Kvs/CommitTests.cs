using Rum.KeyValue.Engine;

namespace Rum.Tests;

/// <summary>What is acknowledged is stored, and what is stored is whole.</summary>
[Collection("session of the test process")]
public sealed class CommitTests(SharedSilo silo)
{
    [Fact]
    public async Task A_kill_keeps_what_was_acknowledged_and_nothing_of_a_running_script()
    {
        const string Endless = """
            for i = 1, 3000 do redis.call('SET', 'half' .. i, string.rep('x', 4000)) end
            redis.log(redis.LOG_WARNING, 'half written')
            while true do end
            """;
        using (KvsProcess server = await silo.ServeAsync("half"))
        {
            using var client = new RespConnection(server.Port);
            Assert.Equal("+OK\n", client.Ask("SET", "whole", "1"));
            client.Send("EVAL", Endless, "0");
            await server.SaysAsync("half written");
            await server.KillAsync();
        }
        using KvsProcess again = await silo.ServeAsync("half");
        using var after = new RespConnection(again.Port);
        Assert.Equal("*1\n$5\nwhole\n", after.Ask("KEYS", "*"));
    }

    [Fact]
    public async Task Replies_wait_for_a_commit_that_they_share()
    {
        await using HostedServer host = await HostedServer.StartAsync(silo, "shared commit", 32 << 20);
        RespConnection[] clients = [.. Enumerable.Range(0, 50).Select(_ => new RespConnection(host.Port))];
        using var reader = new RespConnection(host.Port);
        long before = host.Server.Commits.Stored;
        using (new HeldCommit(host.Server))
        {
            foreach (RespConnection client in clients)
                client.Send("INCR", "count");
            await Eventually.Async(() => Count(host) == 50, "all are carried out");
            reader.Send("GET", "count");
            Assert.DoesNotContain(clients.Append(reader), static client => client.HasReply);
        }
        Assert.Equal(50, clients.Select(static client => client.Read()).Distinct().Count());
        Assert.Equal("$2\n50\n", reader.Read());
        Assert.InRange(host.Server.Commits.Stored - before, 1, 4);
        Array.ForEach(clients, static client => client.Dispose());

        static int Count(HostedServer host) =>
            host
                .Server.Run(static it => it.Ask("GET"u8, "count"u8) is { IsNull: false } n ? int.Parse(n.Text) : 0)
                .Result;
    }

    [Fact]
    public async Task Writes_to_two_databases_that_reached_only_one_log_are_skipped_for_good()
    {
        await using (HostedServer host = await HostedServer.StartAsync(silo, "two logs", 32 << 20))
        {
            using var client = new RespConnection(host.Port);
            client.Ask("MSET", "moved", "1", "kept", "2");
            Assert.Equal(":1\n", client.Ask("MOVE", "moved", "1"));

            // What a kill leaves when only the deletion of a second MOVE is stored.
            var log = host.Server.Database.AppendOnlyFile.Log.SingleLog;
            long from = log.TailAddress;
            Assert.Equal(":1\n", client.Ask("DEL", "kept"));
            host.Server.Commits.Aborted.SetPending([new(0, from, log.TailAddress), new LogRange(1, 1 << 20, 2 << 20)]);
        }
        for (int life = 1; life <= 2; life++)
        {
            await using HostedServer host = await HostedServer.StartAsync(silo, "two logs", 32 << 20);
            using var client = new RespConnection(host.Port);
            Assert.Equal($":{2 + life}\n", client.Ask("INCR", "kept"));
            Assert.Equal(":0\n", client.Ask("EXISTS", "moved"));
            Assert.Equal(":1\n", client.Ask("MOVE", "kept", "1"));
            client.Ask("SELECT", "1");
            Assert.Equal(":1\n:1\n", client.Ask("EXISTS", "moved") + client.Ask("MOVE", "kept", "0"));
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Kills_leave_scripts_and_transactions_whole_across_databases()
    {
        const string Script = "for db = 0, 2 do redis.call('SELECT', db) redis.call('INCR', 'count') end return 1";
        string[][] transaction =
        [
            ["MULTI"],
            .. Enumerable
                .Range(0, 3)
                .SelectMany(static db =>
                    (string[][])
                        [
                            ["SELECT", $"{db}"],
                            ["INCR", "count"],
                        ]
                ),
            ["EXEC"],
        ];
        long acknowledged = 0;
        for (int life = 0; life < Soak.Or(4, 40); life++)
        {
            using KvsProcess server = await silo.ServeAsync("across");
            using var client = new RespConnection(server.Port);
            long[] counts = [.. Enumerable.Range(0, 3).Select(db => CountIn(client, db))];
            Assert.InRange(Assert.Single(counts.Distinct()), acknowledged, acknowledged + 1);
            acknowledged = counts[0];
            Task writing = Task.Run(() =>
            {
                while (
                    client
                        .AskAll(
                            acknowledged % 2 == 0
                                ?
                                [
                                    ["EVAL", Script, "0"],
                                ]
                                : transaction
                        )
                        .Last()[0]
                        is ':'
                            or '*'
                )
                    Interlocked.Increment(ref acknowledged);
            });
            await Eventually.Async(() => Interlocked.Read(ref acknowledged) > counts[0] + 20, "it writes");
            await server.KillAsync();
            await writing.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        }

        static long CountIn(RespConnection client, int database) =>
            long.Parse(
                client
                    .AskAll([
                        ["SELECT", $"{database}"],
                        ["INCRBY", "count", "0"],
                    ])
                    .Last()[1..]
            );
    }
}
