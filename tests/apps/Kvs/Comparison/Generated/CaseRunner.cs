using System.Text;

namespace Rum.Tests;

/// <summary>What a server made of a case.</summary>
/// <param name="Replies">The reply of each command, then any further ones.</param>
/// <param name="Data">For each key: its type, its expiry and its value.</param>
/// <param name="Events">The keyspace events of the commands, where they were listened to.</param>
internal sealed record Outcome(RespValue[] Replies, RespValue[] Data, string[] Events);

/// <summary>Runs cases on one server, each in one round trip.</summary>
internal sealed class CaseRunner(int port, bool listens) : IDisposable
{
    private const string Mark = "end of part";

    private static readonly string[][] s_reads =
    [
        ["TYPE"],
        ["PEXPIRETIME"],
        ["GET"],
        ["LRANGE", "0", "-1"],
        ["SMEMBERS"],
        ["HGETALL"],
        ["ZRANGE", "0", "-1", "WITHSCORES"],
        ["XRANGE", "-", "+"],
    ];
    private static readonly string[][] s_readsOfLogs =
    [
        ["TYPE"],
        ["PEXPIRETIME"],
        ["PFCOUNT"],
    ];

    private readonly StringBuilder _text = new();
    private readonly EventListener? _listener = listens ? new(port) : null;
    private RespConnection _client = new(port);

    /// <summary>Called when the keys are there, before the commands are sent.</summary>
    public Action? Prepared { get; init; }

    public void Send(Case test)
    {
        Add("HELLO", $"{test.Protocol}");
        for (int i = 0; i < test.Keys.Length; i++)
        {
            if (test.MakerOf(test.Keys[i]) is not { } make)
                continue;
            Add(make);
            if ((test.Expiring >> i & 1) != 0)
                Add("PEXPIREAT", test.Keys[i], "4000000000600");
        }
        if (listens)
            Add(EventListener.Mark);
        Add("ECHO", Mark);
        if (Prepared is not null)
        {
            Flush();
            ReadPart();
            Prepared();
            Add("ECHO", Mark);
        }
        AddCommands(test);
        Add("ECHO", Mark);
        if (listens)
            Add(EventListener.Mark);
        AddReads(test);
        Add("ECHO", Mark);
        Flush();
    }

    public Outcome Receive(Case test)
    {
        try
        {
            ReadPart();
            RespValue[] replies = ReadPart();
            if (test.Setting == Setting.Transaction)
                replies = OfTransaction(replies, test.Commands.Length);
            return new(replies, ReadPart(), _listener?.Read() ?? []);
        }
        catch (IOException e)
        {
            _client.Dispose();
            _client = new RespConnection(port);
            _client.Ask("FLUSHALL");
            return new([new('!', e.Message, [])], [], []);
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        _listener?.Dispose();
    }

    // MULTI, each command's QUEUED, and EXEC's array stand for that array.
    private static RespValue[] OfTransaction(RespValue[] replies, int count) =>
        replies.Length > count + 1
        && replies[1..(count + 1)].All(static one => one.Text == "QUEUED")
        && replies[count + 1].Items.Length == count
            ? [.. replies[count + 1].Items, .. replies[(count + 2)..]]
            : replies[1..];

    private void AddCommands(Case test)
    {
        if (test.Setting == Setting.Transaction)
            Add("MULTI");
        foreach (string[] command in test.Commands)
        {
            if (test.Setting == Setting.Script)
                Add(["EVAL", $"redis.setresp({test.Protocol}) return redis.pcall(unpack(ARGV))", "0", .. command]);
            else
                Add(command);
        }
        if (test.Setting == Setting.Transaction)
            Add("EXEC");
        if (test.Docs[0].Group is not ("connection" or "pubsub" or "transactions"))
            return;
        // These show the state that the connection is in.
        Add("PING");
        Add("GET", "none");
        Add("CLIENT", "GETNAME");
        Add("RESET");
    }

    private void AddReads(Case test)
    {
        bool hasTwoDatabases = test.Docs.Any(static doc => doc.Name is "move" or "copy");
        foreach (string database in hasTwoDatabases ? (string[])["1", "0"] : ["0"])
        {
            if (hasTwoDatabases)
                Add("SELECT", database);
            foreach (string key in test.Keys)
            {
                // Values and numbers become keys only in a broken command.
                int count = Samples.KeyNames.Contains(key) ? int.MaxValue : 1;
                foreach (string[] read in (test.Docs[0].Group == "hyperloglog" ? s_readsOfLogs : s_reads).Take(count))
                    Add([read[0], key, .. read[1..]]);
            }
            Add(["DEL", "none", .. test.Keys]);
        }
    }

    private void Add(params ReadOnlySpan<string> command) => _text.Append(RespConnection.Form(command));

    private void Flush()
    {
        _client.Write(_text.ToString());
        _text.Clear();
    }

    private RespValue[] ReadPart()
    {
        List<RespValue> replies = [];
        while (RespValue.Parse(_client.Read()) is { Text: not Mark } reply)
            replies.Add(reply);
        return [.. replies];
    }
}
