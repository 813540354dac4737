namespace Rum.Tests;

/// <summary>What a server stored is there when it is started again.</summary>
public sealed class DurabilityTests(SharedSilo silo)
{
    [Fact]
    public async Task All_is_there_after_a_stop_and_after_a_kill()
    {
        using var collector = new OtlpListener();
        using (KvsProcess server = await silo.ServeAsync("durable", "--otlp", collector.Address))
        {
            await collector.TakeAsync("/otlp/v1/metrics", "rum.kvs.ready");
            using var client = new RespConnection(server.Port);
            Assert.Equal("+OK\n", client.Ask("SET", "before", "stop"));
            Assert.Equal(":2\n", client.Ask("RPUSH", "list", "a", "b"));
            string metrics = (await RumProcess.GetAsync(server.Port, "/metrics")).Text;
            Assert.Contains("\nrum_kvs_ready 1\n", metrics);
            MetricsTable.Check(metrics, "rum_kvs_");
            Assert.Equal(0, await server.StopAsync());
        }
        using (KvsProcess server = await silo.ServeAsync("durable", "--commit", "each"))
        {
            using var client = new RespConnection(server.Port);
            Assert.Equal("$4\nstop\n", client.Ask("GET", "before"));
            Assert.Equal("+OK\n", client.Ask("SET", "before", "kill"));
            await server.KillAsync();
        }
        using (KvsProcess server = await silo.ServeAsync("durable"))
        {
            using var client = new RespConnection(server.Port);
            Assert.Equal("$4\nkill\n", client.Ask("GET", "before"));
            Assert.Equal("*2\n$1\na\n$1\nb\n", client.Ask("LRANGE", "list", "0", "-1"));
        }
    }

    [Theory]
    [SoakData("64M", "1G", "32M", "256M")]
    [InlineData("1G", "32M", "256M")]
    [Trait("kind", "long")]
    public async Task All_is_there_with_more_memory_and_with_less(params string[] memories)
    {
        const int keys = 1000;
        string value = new('v', 20_000),
            name = $"sizes {memories[0]}";
        // The short form leaves out the last size, which is a second step up.
        for (int start = 0; start < memories.Length - Soak.Or(1, 0); start++)
        {
            using KvsProcess server = await silo.ServeAsync(name, "--commit", "10ms", "--memory", memories[start]);
            using var client = new RespConnection(server.Port);
            // Each start adds some.
            for (int i = 0; i < start * keys; i++)
                Assert.True(
                    client.Ask("STRLEN", $"{i}") == $":{value.Length}\n",
                    $"key {i} with {memories[start]}: {server.Errors}"
                );
            for (int i = start * keys; i < (start + 1) * keys; i++)
                Assert.Equal("+OK\n", client.Ask("SET", $"{i}", value));
            if (start == 1)
                Assert.Equal("+OK\n", client.Ask("SAVE"));
            Assert.Equal(":0\n", client.Ask("WAIT", "0", "0"));
            await server.KillAsync();
        }
    }

    // Another machine has a file of its own, which may name other silos of the same cluster.
    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task All_is_there_with_another_machines_file()
    {
        using var cluster = new TestCluster(3);
        using var elsewhere = new TemporaryDirectory();
        await cluster.StartAllAsync();
        using (KvsProcess server = await KvsProcess.ServeAsync(cluster, "--commit", "each"))
        {
            using var client = new RespConnection(server.Port);
            for (int i = 0; i < 100; i++)
                Assert.Equal("+OK\n", client.Ask("SET", $"key{i}", $"{i}"));
            await server.KillAsync();
        }
        string machines = elsewhere.File("machines.csv");
        await File.WriteAllTextAsync(machines, $"{cluster.Address(2)}\n", TestContext.Current.CancellationToken);
        using KvsProcess again = KvsProcess.Start("--machines", machines, "--memory", "64M");
        await again.SaysAsync("serves at");
        using var after = new RespConnection(again.Port);
        for (int i = 0; i < 100; i++)
            Assert.Equal($"${$"{i}".Length}\n{i}\n", after.Ask("GET", $"key{i}"));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Deleted_databases_stay_empty_and_others_keep_theirs()
    {
        using (KvsProcess server = await silo.ServeAsync("deleted", "--commit", "each"))
        {
            using var client = new RespConnection(server.Port);
            foreach (string database in (string[])["0", "1", "2"])
            {
                Assert.Equal("+OK\n", client.Ask("SELECT", database));
                Assert.Equal("+OK\n", client.Ask("SET", "old", database));
            }
            Assert.Equal("+OK\n", client.Ask("SAVE"));
            Assert.Equal("+OK\n", client.Ask("SELECT", "1"));
            Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
            Assert.Equal("+OK\n", client.Ask("SET", "new", "1"));
            await server.KillAsync();
        }
        using (KvsProcess server = await silo.ServeAsync("deleted", "--commit", "each"))
        {
            using var client = new RespConnection(server.Port);
            Assert.Equal("$1\n0\n", client.Ask("GET", "old"));
            client.Ask("SELECT", "1");
            Assert.Equal("*1\n$3\nnew\n", client.Ask("KEYS", "*"));
            client.Ask("SELECT", "2");
            Assert.Equal("$1\n2\n", client.Ask("GET", "old"));
            Assert.Equal("+OK\n", client.Ask("FLUSHALL"));
            await server.KillAsync();
        }
        using (KvsProcess server = await silo.ServeAsync("deleted"))
        {
            using var client = new RespConnection(server.Port);
            foreach (string database in (string[])["0", "1", "2"])
            {
                client.Ask("SELECT", database);
                Assert.Equal("*0\n", client.Ask("KEYS", "*"));
            }
        }
    }

    [Fact]
    public async Task A_second_server_of_the_name_is_refused_or_takes_over()
    {
        using KvsProcess first = await silo.ServeAsync("contested");
        using (KvsProcess second = silo.Start("contested"))
        {
            Assert.Equal(1, await second.ExitAsync());
            Assert.Contains("--standby", second.Errors);
        }
        using KvsProcess standby = silo.Start("contested", "--standby");
        await standby.SaysAsync("standing by");
        await standby.SaysAsync("warmed up");
        using (var client = new RespConnection(first.Port))
            Assert.Equal("+OK\n", client.Ask("SET", "a", "1"));
        Assert.Equal(0, await first.StopAsync());
        await standby.SaysAsync("serves at");
        using (var client = new RespConnection(standby.Port))
            Assert.Equal("$1\n1\n", client.Ask("GET", "a"));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_server_that_was_away_too_long_answers_nobody_and_ends()
    {
        using KvsProcess first = await silo.ServeAsync("away");
        using KvsProcess standby = silo.Start("away", "--standby");
        await standby.SaysAsync("standing by");
        using var client = new RespConnection(first.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "a", "old"));
        Assert.Equal(":0\n", client.Ask("WAIT", "0", "0"));
        using (first.Stall())
        {
            await standby.SaysAsync("serves at");
            using var other = new RespConnection(standby.Port);
            Assert.Equal("$3\nold\n", other.Ask("GET", "a"));
            Assert.Equal("+OK\n", other.Ask("SET", "a", "new"));
            client.Send("GET", "a");
        }
        Assert.Equal("(closed)", client.Read());
        Assert.Equal(1, await first.ExitAsync());
        Assert.Contains("session", first.Errors);
    }

    [Fact]
    public async Task Open_addresses_need_a_password()
    {
        using KvsProcess server = KvsProcess.Start("--bind", "0.0.0.0");
        Assert.Equal(2, await server.ExitAsync());
        Assert.Contains("RUM_KVS_PASSWORD", server.Errors);
    }
}
