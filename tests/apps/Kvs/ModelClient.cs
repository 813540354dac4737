namespace Rum.Tests;

/// <summary>
/// Reads, writes, lengthens and deletes keys of its own at random, strings and hashes from bytes to megabytes, and
/// knows what each may hold: one value, or two where a write wasn't acknowledged. In another database than 0 it is
/// alone, and also lists and flushes all keys.
/// </summary>
internal sealed class ModelClient(int seed, int database)
{
    private static readonly (string Kind, int Keys, int[] Sizes, double Share)[] s_kinds =
    [
        ("large", 25, [400_000, 600_000, 2_500_000], 0.05),
        ("hash", 600, [20, 3000, 20_000], 0.45),
        ("string", 3000, [20, 300, 5000, 30_000], 1),
    ];

    private readonly Random _random = new(seed);
    private readonly Dictionary<(string Key, string? Field), List<Value>> _may = [];

    // For the words of a failure: the commands with which each life of the server began, and the last uses of keys.
    private readonly List<int> _starts = [];
    private readonly Dictionary<(string Key, string? Field), int> _used = [];
    private int _commands;

    /// <summary>Commands that were answered; any thread may ask.</summary>
    public int Commands => Volatile.Read(ref _commands);

    /// <summary>Works until the server is gone.</summary>
    public void Run(int port)
    {
        using var client = new RespConnection(port);
        _starts.Add(_commands);
        try
        {
            Expect(Ask(client, "SELECT", $"{database}"), "+OK\n");
            for (; ; _commands++)
                Step(client);
        }
        catch (IOException)
        {
            // It is killed.
        }
    }

    /// <summary>Reads all that it ever touched, and returns how many those are.</summary>
    public int Check(int port)
    {
        using var client = new RespConnection(port);
        client.Ask("SELECT", $"{database}");
        foreach (var ((key, field), may) in _may)
            Read(client, key, field, may);
        return _may.Count;
    }

    private void Step(RespConnection client)
    {
        int rare = database == 0 ? -1 : _random.Next(1500);
        if (rare == 0)
            Flush(client);
        else if (rare is > 0 and <= 5)
            List(client);
        double share = _random.NextDouble(),
            action = _random.NextDouble();
        (string kind, int keys, int[] sizes, _) = s_kinds.First(one => share < one.Share);
        int number = Math.Min(_random.Next(keys), _random.Next(keys));
        // Some are too long for their records.
        string key = $"{kind}:{seed}:{number}".PadRight(number % 16 == 3 ? 1500 : 0, '.');
        string? field = kind == "hash" ? $"{_random.Next(3)}" : null;
        if (!_may.TryGetValue((key, field), out List<Value>? may))
            _may[(key, field)] = may = [default];
        if (action < 0.45)
        {
            Read(client, key, field, may);
            return;
        }
        int bytes = sizes[_random.Next(sizes.Length)];
        if (action < 0.55 && field is null && may is [{ Bytes: > 0 } old])
        {
            may.Add(old with { Bytes = old.Bytes + (bytes / 10) });
            Expect(Ask(client, "APPEND", key, may[1].Text[old.Bytes..]), $":{may[1].Bytes}\n");
        }
        else
        {
            may.Add(action < 0.95 ? new(_commands, bytes) : default);
            string[] command = action < 0.95 ? [.. Form("SET", key, field), may[^1].Text] : Form("DEL", key, field);
            Expect(Ask(client, command), "+OK\n", ":0\n", ":1\n");
        }
        may.RemoveRange(0, may.Count - 1);
        _used[(key, field)] = _commands;
    }

    private void Flush(RespConnection client)
    {
        foreach (List<Value> may in _may.Values)
            may.Add(default);
        Expect(Ask(client, "FLUSHDB"), "+OK\n");
        foreach (List<Value> may in _may.Values)
            may.RemoveRange(0, may.Count - 1);
    }

    private void List(RespConnection client)
    {
        string reply = Ask(client, "KEYS", "*");
        HashSet<string> listed = [.. reply.Split('\n').Where(static line => line.Contains(':'))];
        Assert.Subset(listed, KeysOf(static may => !may.Contains(default)));
        Assert.Subset(KeysOf(static may => may.Exists(static value => value != default)), listed);

        HashSet<string> KeysOf(Func<List<Value>, bool> has) =>
            [.. _may.Where(one => has(one.Value)).Select(static one => one.Key.Key)];
    }

    private void Read(RespConnection client, string key, string? field, List<Value> may)
    {
        string reply = Ask(client, Form("GET", key, field));
        if (!may.Exists(value => value.Reply == reply))
            Assert.Fail(
                $"{key} {field} of database {database} is {Short(reply)} instead of {string.Join(" or ", may)} "
                    + $"at command {_commands}; it was last used at {_used.GetValueOrDefault((key, field))}, "
                    + $"and the server started at {string.Join(", ", _starts)}. "
                    + $"Asked again: {Short(AskAgain(client, key, field))}"
            );
        may.RemoveAll(value => value.Reply != reply);
        _used[(key, field)] = _commands;
    }

    // A kill ends the work, whether it meets the command or its reply.
    private static string Ask(RespConnection client, params ReadOnlySpan<string> command) =>
        client.Ask(command) is var reply and not "(closed)" ? reply : throw new IOException("closed");

    // A kill just now must not hide the failure.
    private static string AskAgain(RespConnection client, string key, string? field)
    {
        try
        {
            return client.Ask(Form("GET", key, field));
        }
        catch (IOException)
        {
            return "(closed)";
        }
    }

    private static string[] Form(string command, string key, string? field) =>
        field is null ? [command, key] : ["H" + command, key, field];

    private static void Expect(string reply, params string[] right)
    {
        if (!right.Contains(reply))
            Assert.Fail($"{Short(reply)} instead of {string.Join(" or ", right.Select(Short))}");
    }

    private static string Short(string text) => text[..Math.Min(text.Length, 60)];

    // The default: there is none.
    private readonly record struct Value(int Number, int Bytes)
    {
        public string Text => $"{Number}".PadRight(Bytes, (char)('a' + (Number % 26)));

        public override string ToString() => $"{Bytes} bytes of command {Number}";

        public string Reply => Bytes == 0 ? "$-1\n" : $"${Bytes}\n{Text}\n";
    }
}
