using System.Diagnostics;
using StackExchange.Redis;

namespace Rum.Tests;

/// <summary>Redis's clients do what people do with them.</summary>
public sealed class ClientTests(SharedServer server, SharedSilo silo) : IClassFixture<SharedServer>
{
    [Fact]
    [Trait("dumps", "own")]
    public async Task StackExchange_Redis_works()
    {
        using KvsProcess secured = await silo.ServeAsync("secured", "--password", "secret");
        Assert.Contains("can read --password; use RUM_KVS_PASSWORD", secured.Errors);
        Assert.Equal("00000000\n", await File.ReadAllTextAsync($"/proc/{secured.Id}/coredump_filter"));
        await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{secured.Port},password=secret,allowAdmin=true"
        );
        IDatabase store = redis.GetDatabase();
        Assert.True(await store.StringSetAsync("greeting", "hello", TimeSpan.FromMinutes(1)));
        Assert.Equal("hello", await store.StringGetAsync("greeting"));
        Task[] many = [.. Enumerable.Range(0, 1000).Select(i => store.StringSetAsync($"net:{i}", i))];
        await Task.WhenAll(many);
        Assert.Equal(999, (int)await store.StringGetAsync("net:999"));
        await store.HashSetAsync("user:3", [new("name", "Edsger"), new("age", 72)]);
        Assert.Equal(2, (await store.HashGetAllAsync("user:3")).Length);
        ITransaction transaction = store.CreateTransaction();
        transaction.AddCondition(Condition.KeyNotExists("once"));
        Task<long> count = transaction.StringIncrementAsync("count", 5);
        _ = transaction.StringSetAsync("once", 1);
        Assert.True(await transaction.ExecuteAsync());
        Assert.Equal(5, await count);
        Assert.True(await store.LockTakeAsync("lock", "me", TimeSpan.FromMinutes(10)));
        Assert.False(await store.LockTakeAsync("lock", "you", TimeSpan.FromMinutes(10)));
        Assert.True(await store.LockReleaseAsync("lock", "me"));
        Assert.Equal(
            7,
            (int)await store.ScriptEvaluateAsync("return redis.call('INCRBY', KEYS[1], ARGV[1])", ["count"], [2])
        );
        var heard = new TaskCompletionSource<string?>();
        await redis
            .GetSubscriber()
            .SubscribeAsync(RedisChannel.Literal("news"), (_, message) => heard.TrySetResult(message));
        await redis.GetSubscriber().PublishAsync(RedisChannel.Literal("news"), "hi");
        Assert.Equal("hi", await heard.Task.WaitAsync(Eventually.Patience));
        IServer one = redis.GetServers().Single();
        Assert.Equal(1000, one.Keys(pattern: "net:*").Count());
        Assert.True(await one.DatabaseSizeAsync() >= 1000);
    }

    [Fact]
    public async Task Pythons_client_works()
    {
        // Debian's python3 has Debian's packages; another one on the PATH hasn't.
        const string python = "/usr/bin/python3";
        Needs.Installed(
            File.Exists(python) && await RunAsync(python, "", "-c", "import redis") is (0, _),
            "python3-redis"
        );
        await RunWorkloadAsync(port => RunAsync(python, "", Script("redis_py.py"), port));
    }

    [Fact]
    public async Task Ioredis_works()
    {
        using var directory = new TemporaryDirectory();
        (int code, string said) = await RunAsync(
            "sh",
            "",
            "-c",
            $"command -v npm > /dev/null && npm install --silent --no-audit --no-fund "
                + $"--prefix {directory.Path} ioredis@6"
        );
        Needs.Installed(code == 0, $"ioredis from npm ({said})");
        await RunWorkloadAsync(port => RunAsync("node", directory.File("node_modules"), Script("ioredis.js"), port));
    }

    [Fact]
    public async Task The_version_that_INFO_reports_can_be_set()
    {
        using var client = new RespConnection(server.Port);
        Assert.Contains("redis_version:7.", client.Ask("INFO", "server"));

        using KvsProcess wrong = silo.Start("no version", "--redis-version", "4");
        await wrong.SaysAsync("three numbers such as 4.0.0");
        using KvsProcess older = await silo.ServeAsync("older version", "--redis-version", "4.0.0");
        using var worker = new RespConnection(older.Port);
        Assert.Contains("redis_version:4.0.0\r", worker.Ask("INFO", "server"));
    }

    // Clients of a cluster send no command that it leaves out.
    [Fact]
    public void COMMAND_describes_every_command_and_finds_its_keys()
    {
        using var client = new RespConnection(server.Port);
        string[] described = [.. RespValue.Parse(client.Ask("COMMAND")).Items.Select(static one => one.Items[0].Text)];
        string[] listed = [.. RespValue.Parse(client.Ask("COMMAND", "LIST")).Items.Select(static one => one.Text)];
        Assert.Empty(
            listed.Where(static name => !name.Contains('|')).Except(described, StringComparer.OrdinalIgnoreCase)
        );
        Assert.Equal("*1\n$1\ns\n", client.Ask("COMMAND", "GETKEYS", "xadd", "s", "*", "a", "1"));
        Assert.Equal("*2\n$1\na\n$1\nb\n", client.Ask("COMMAND", "GETKEYS", "copy", "a", "b", "REPLACE"));
        Assert.Equal("*1\n$1\nk\n", client.Ask("COMMAND", "GETKEYS", "eval_ro", "return 1", "1", "k", "v"));
    }

    private static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "Clients", name);

    private async Task RunWorkloadAsync(Func<string, Task<(int, string)>> workload) =>
        Assert.Equal((0, "fine"), await workload($"{server.Port}"));

    private static async Task<(int Code, string Said)> RunAsync(
        string program,
        string modules,
        params string[] arguments
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["NODE_PATH"] = modules;
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(),
            errors = process.StandardError.ReadToEndAsync();
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await process.WaitForExitAsync(patience.Token);
        return (process.ExitCode, (await output + await errors).Trim());
    }
}
