using Rum.KeyValue.Commands;

namespace Rum.Tests;

/// <summary>No command works without a login or without the right to it, whichever part carries it out.</summary>
public sealed class RightsTests(SharedSilo silo)
{
    private static readonly string[] s_open = ["auth", "hello", "quit", "reset"];

    // What the generated forms miss: commands that only succeed with certain words.
    private static readonly string[] s_valid =
    [
        "CONFIG GET requirepass",
        "CONFIG SET requirepass mine",
        "CONFIG SET maxmemory 1",
        "CONFIG RESETSTAT",
        "LATENCY LATEST",
    ];

    [Fact]
    public async Task Every_command_needs_a_login_and_a_right()
    {
        using KvsProcess server = await silo.ServeAsync("rights", "--password", "secret");
        using RespConnection admin = new(server.Port),
            guest = new(server.Port),
            powerless = new(server.Port),
            reader = new(server.Port),
            app = new(server.Port);
        admin.Ask("AUTH", "secret");
        LogIn(powerless, "powerless", "-@all");
        LogIn(reader, "reader", "-@all", "+config|get");
        LogIn(app, "app", "+@all", "-@dangerous");

        string[][] commands = [.. Forms().Concat(s_valid).Select(static line => line.Split(' '))];
        Assert.True(commands.Length > 1000, $"{commands.Length} commands");
        AssertAllAreRefused(guest, commands);
        AssertAllAreRefused(powerless, commands);
        foreach (string[] command in s_valid.Select(static line => line.Split(' ')))
        {
            Assert.StartsWith("-NOAUTH", guest.Ask(command));
            Assert.StartsWith("-NOPERM", app.Ask(command));
        }
        Assert.StartsWith("-NOPERM", reader.Ask("CONFIG", "SET", "maxmemory", "1"));
        Assert.EndsWith("\nsecret\n", reader.Ask("CONFIG", "GET", "requirepass"));
        Assert.EndsWith("\n0\n", reader.Ask("CONFIG", "GET", "maxmemory"));
        Assert.Equal(":0\n", admin.Ask("DBSIZE"));

        void LogIn(RespConnection client, string user, params string[] rules)
        {
            Assert.Equal("+OK\n", admin.Ask(["ACL", "SETUSER", user, "on", ">pw", "~*", .. rules]));
            Assert.Equal("+OK\n", client.Ask("AUTH", user, "pw"));
        }
    }

    private static void AssertAllAreRefused(RespConnection client, string[][] commands)
    {
        string[] accepted =
        [
            .. commands.Where(one => !client.Ask(one).StartsWith('-')).Select(static one => string.Join(' ', one)),
        ];
        Assert.True(accepted.Length == 0, string.Join(", ", accepted));
    }

    // Each command and subcommand with up to five arguments.
    private static IEnumerable<string> Forms()
    {
        CommandEntry[] all = [.. Catalog.Build().Entries];
        IEnumerable<CommandEntry> subcommands = all.SelectMany(static one => one.Subcommands?.Values.ToArray() ?? []);
        return from name in all.Concat(subcommands).Select(static one => one.Name.Replace('|', ' ')).Except(s_open)
            from count in Enumerable.Range(0, 6)
            select name + string.Concat(Enumerable.Repeat(" 1", count));
    }
}
