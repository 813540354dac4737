namespace Rum.Tests;

/// <summary>An export is one point in time.</summary>
public sealed class ExportTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Fact]
    public async Task Each_job_is_exported_once_while_a_worker_renames_and_moves_them()
    {
        const int Jobs = 2000;
        using var directory = new TemporaryDirectory();
        string file = directory.File("dump.rdb");
        using RespConnection client = new(server.Port),
            worker = new(server.Port);
        IEnumerable<int> all = Enumerable.Range(0, Jobs);
        client.Ask("FLUSHALL");
        client.Ask(["MSET", .. all.SelectMany(static i => (string[])[$"todo:{i}", "x"])]);
        string[][] work =
        [
            .. all.Select(static i => (string[])["RENAME", $"todo:{i}", $"done:{i}"]),
            ["MOVE", "done:7", "1"],
            ["SELECT", "1"],
            ["MOVE", "done:7", "0"],
            ["SELECT", "0"],
            .. all.Select(static i => (string[])["RENAME", $"done:{i}", $"todo:{i}"]),
        ];
        Task exporting = RunAsync("export", file);
        while (!exporting.IsCompleted)
            Assert.DoesNotContain(worker.AskAll(work), static reply => reply[0] is '-' or '(');
        await exporting;

        client.Ask("FLUSHALL");
        await RunAsync("import", file);
        string[] keys = string.Concat(
                client.AskAll([
                    ["KEYS", "*"],
                    ["SELECT", "1"],
                    ["KEYS", "*"],
                ])
            )
            .Split('\n');
        Assert.Equal(
            all,
            keys.Where(static key => key.Contains(':')).Select(static key => int.Parse(key[5..])).Order()
        );
    }

    [Theory]
    [InlineData("SET @ 1", "APPEND @ 2"), InlineData("RPUSH @ a", "BLMOVE @ other LEFT LEFT 0")]
    [InlineData("XADD @ * a 1", "XADD @ * b 2"), InlineData("SET @ 1", "BITOP NOT @ @")]
    [InlineData("ZADD @ 1 a", "ZMPOP 1 @ MIN"), InlineData("SET @ 1", "EVAL redis.call('del',KEYS[1]) 1 @")]
    public void The_value_before_a_change_is_set_aside_and_a_flush_fails_the_export(string create, string change)
    {
        using RespConnection client = new(server.Port),
            exporter = new(server.Port);
        client.Ask("FLUSHALL");
        client.Ask(create.Replace("@", "key").Split(' '));
        string before = client.Ask("DUMP", "key");
        exporter.Ask("RUM.EXPORT", "BEGIN");
        Assert.DoesNotMatch("^-", client.Ask(change.Replace("@", "key").Split(' ')));
        Assert.Contains($":0\n$3\nkey\n{before}", exporter.Ask("RUM.EXPORT", "TAKE"));
        client.Ask("FLUSHDB");
        Assert.Contains("flushed a database", exporter.Ask("RUM.EXPORT", "TAKE"));
    }

    [Fact]
    public async Task A_pipeline_that_waited_for_its_client_changes_no_key_unnoticed()
    {
        using RespConnection slow = new(server.Port),
            exporter = new(server.Port);
        slow.Ask("MSET", "large", new('x', 400_000), "last", "before");
        string gets = string.Concat(Enumerable.Repeat(RespConnection.Form("GET", "large"), 100));
        slow.Write(gets + RespConnection.Form("SET", "last", "after"));
        await Eventually.Async(() => slow.HasReply, "the pipeline has begun");
        exporter.Ask("RUM.EXPORT", "BEGIN");
        while (slow.Read() is ['$', ..]) { }
        Assert.Matches("before|slow client", exporter.Ask("RUM.EXPORT", "TAKE"));
    }

    private async Task RunAsync(params string[] command)
    {
        using KvsProcess process = KvsProcess.StartClient(server.Port, command);
        Assert.True(await process.ExitAsync() == 0, process.Errors);
    }
}
