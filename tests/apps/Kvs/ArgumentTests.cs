using System.Text;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.Tests;

/// <summary>What the argument checks and the planned commands promise beyond their replies.</summary>
public sealed class ArgumentTests(SharedServer server) : IClassFixture<SharedServer>
{
    private static readonly CommandTable s_table = Catalog.Build();

    [Theory]
    [InlineData("GET k"), InlineData("SET k v"), InlineData("set k v nx px 30000"), InlineData("SETEX k 60 v")]
    [InlineData("INCRBY k -5"), InlineData("EXPIRE k 60 NX"), InlineData("HSET k f v")]
    [
        InlineData("LRANGE k 0 -1"),
        InlineData("LPOP k 10"),
        InlineData("LMOVE a b LEFT right"),
        InlineData("ZADD k 1.5 m")
    ]
    [InlineData("ZREMRANGEBYSCORE k -inf (1700000000.5")]
    public void An_everyday_command_goes_to_the_engine_without_an_allocation(string line)
    {
        string[] words = line.Split(' ');
        var command = new CommandFrame(Encoding.ASCII.GetBytes(RespConnection.Form(words)), words.Length);
        CommandEntry entry = s_table.Find(command[0])!;
        long allocated = 0;
        // The first round initializes static fields.
        for (int round = 0; round < 2; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            bool passes = entry.IsUsual(command) && !entry.NeedsOwn(command, hasColdKeys: true, isResp3: false);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(passes);
        }
        Assert.Equal(0, allocated);
    }

    [Theory]
    [InlineData("INCRBYFLOAT sum 0.5", "GET sum", "$3\n300\n")]
    [InlineData("HINCRBYFLOAT sums f 0.5", "HGET sums f", "$3\n300\n")]
    [InlineData("BITFIELD bits OVERFLOW SAT INCRBY u16 3 1", "BITFIELD bits GET u16 3", "*1\n:600\n")]
    public async Task Concurrent_increments_are_all_counted(string increment, string read, string sum)
    {
        void Add(bool inTransaction)
        {
            using var client = new RespConnection(server.Port);
            string[] lines = inTransaction ? ["MULTI", increment, "EXEC"] : [increment];
            for (int i = 0; i < 200; i++)
                foreach (string line in lines)
                    Assert.DoesNotContain("-", client.Ask(line.Split(' ')));
        }
        await Task.WhenAll(
            ((bool[])[false, false, true]).Select(one =>
                Task.Factory.StartNew(
                    () => Add(one),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            )
        );
        using var reader = new RespConnection(server.Port);
        Assert.Equal(sum, reader.Ask(read.Split(' ')));
    }

    [Theory]
    [InlineData("SET raced # XX", "DEL raced; RPUSH raced a; EXISTS raced; EXISTS raced")]
    [InlineData("MULTI; SET raced # XX; EXEC", "DEL raced; RPUSH raced a; EXISTS raced; EXISTS raced")]
    [InlineData("PFADD raced #", "DEL raced; PFADD raced a; EXPIRE raced 900; EXISTS raced; PERSIST raced")]
    [InlineData(
        "MULTI; PFADD raced #; EXEC",
        "DEL raced; PFADD raced a; EXPIRE raced 900; EXISTS raced; PERSIST raced"
    )]
    [Trait("kind", "long")]
    public async Task A_write_keeps_what_another_client_has_just_done(string write, string other)
    {
        // Sends the commands 100 times in one pipeline, and returns the replies to the last of them.
        static string[] Run(RespConnection client, string commands)
        {
            string[] lines = commands.Split("; ");
            client.Write(
                string.Concat(
                    from round in Enumerable.Range(0, 100)
                    from line in lines
                    select RespConnection.Form(line.Replace("#", $"{round}").Split(' '))
                )
            );
            return
            [
                .. Enumerable
                    .Range(0, 100 * lines.Length)
                    .Select(_ => client.Read())
                    .Chunk(lines.Length)
                    .Select(static replies => replies[^1]),
            ];
        }

        using RespConnection writer = new(server.Port),
            client = new(server.Port);
        client.Ask("DEL", "raced");
        Task<int> lost = Task.Factory.StartNew(
            () => Enumerable.Range(0, 200).SelectMany(_ => Run(client, other)).Count(static reply => reply != ":1\n"),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        while (!lost.IsCompleted)
            Assert.All(Run(writer, write), static reply => Assert.DoesNotContain("-ERR", reply));
        Assert.Equal(0, await lost);
    }

    [Fact]
    public void A_planned_command_needs_its_own_right_and_no_other()
    {
        using RespConnection admin = new(server.Port),
            adder = new(server.Port),
            other = new(server.Port);
        admin.Ask("ACL", "SETUSER", "adder", "on", ">p", "~*", "+@transaction", "+incrbyfloat");
        admin.Ask("ACL", "SETUSER", "other", "on", ">p", "~*", "+@all", "-incrbyfloat", "-lset");
        Assert.Equal("+OK\n", adder.Ask("AUTH", "adder", "p"));
        Assert.Equal("+OK\n", other.Ask("AUTH", "other", "p"));

        Assert.Equal("$1\n1\n", adder.Ask("INCRBYFLOAT", "guarded", "1"));
        Assert.Equal("*1\n$1\n2\n", InTransaction(adder, "INCRBYFLOAT guarded 1"));
        Assert.StartsWith("-NOPERM", other.Ask("INCRBYFLOAT", "guarded", "1"));
        Assert.Contains("-NOPERM", InTransaction(other, "INCRBYFLOAT guarded 1"));
        // An error must not reveal whether the key exists.
        Assert.StartsWith("-NOPERM", other.Ask("LSET", "guarded", "x", "v"));
        Assert.Equal("$1\n2\n", admin.Ask("GET", "guarded"));
    }

    [Fact]
    public void A_planned_command_keeps_the_watched_keys_and_respects_them()
    {
        using RespConnection client = new(server.Port),
            other = new(server.Port);
        client.Ask("WATCH", "watched");
        client.Ask("INCRBYFLOAT", "planned", "1");
        other.Ask("SET", "watched", "1");
        Assert.Equal("*-1\n", InTransaction(client, "INCRBYFLOAT planned 1"));
        Assert.Equal("$1\n1\n", client.Ask("GET", "planned"));
    }

    [Fact]
    public void A_float_increment_keeps_the_expiry_of_its_field()
    {
        using var client = new RespConnection(server.Port);
        client.Ask("HSET", "expiring", "f", "1");
        client.Ask("HPEXPIREAT", "expiring", "4000000000000", "FIELDS", "1", "f");
        Assert.Equal("$3\n1.1\n", client.Ask("HINCRBYFLOAT", "expiring", "f", "0.1"));
        Assert.Equal("*1\n:4000000000000\n", client.Ask("HPEXPIRETIME", "expiring", "FIELDS", "1", "f"));
    }

    private static string InTransaction(RespConnection client, string line)
    {
        Assert.Equal("+OK\n", client.Ask("MULTI"));
        client.Ask(line.Split(' '));
        return client.Ask("EXEC");
    }
}
