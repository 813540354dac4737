namespace Rum.Tests;

/// <summary>
/// Sends commands that are generated from Redis's documentation to Redis and to rum-kvs, and compares the replies and
/// the data. A case may differ only by a refusal that docs/using/kvs.md lists and that changes nothing.
/// </summary>
internal sealed class GeneratedComparison(
    int redisPort,
    int ourPort,
    int seed,
    Action? prepared = null,
    bool comparesEvents = false
) : IDisposable
{
    // These stop or reconfigure a server, or connect to another. Other tests have them.
    private static readonly string[] s_leftOut =
    [
        "shutdown",
        "migrate",
        "quit",
        "client kill",
        "acl setuser",
        "config set",
        "save",
        "bgsave",
    ];

    // These would block Redis or change it for later cases. Only rum-kvs gets them, and must refuse them.
    private static readonly string[] s_oursOnly =
    [
        "sync",
        "psync",
        "replconf",
        "replicaof",
        "slaveof",
        "failover",
        "monitor",
        "bgrewriteaof",
        "pfselftest",
        "swapdb",
        "restore-asking",
        "debug",
        "module load",
        "module loadex",
        "module unload",
    ];

    // Redis would stop replying after these, which rum-kvs accepts only in their harmless forms.
    private static readonly string[] s_partlyOursOnly = ["client pause", "client reply", "script debug"];

    // Redis 7.0 refuses these in scripts. rum-kvs allows them, as Redis 7.2 does.
    private static readonly string[] s_notInScripts =
    [
        "blpop",
        "brpop",
        "brpoplpush",
        "blmove",
        "bzpopmin",
        "bzpopmax",
    ];

    private readonly CaseRunner _redis = new(redisPort, comparesEvents),
        _ours = new(ourPort, comparesEvents) { Prepared = prepared };
    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, int> _refusals = new(StringComparer.Ordinal);
    private int _cases,
        _commands;

    /// <summary>The cases that differ in another way.</summary>
    public List<string> Faults { get; } = [];

    public string Summary =>
        $"Seed {seed}: {_cases} cases of {_commands} commands; {_refusals.Values.Sum()} differ by a listed refusal, "
        + $"{Faults.Count} otherwise. "
        + $"Refusals: {string.Join(", ", _refusals.Select(static one => $"{one.Key} {one.Value}"))}";

    /// <summary>
    /// Runs about so many cases for each argument of each command, and at least one with each option.
    /// </summary>
    public void Run(int casesPerArgument, Predicate<CommandDoc> which, params Setting[] settings)
    {
        CommandDoc[] all = CommandDoc.Read(redisPort);
        var generator = new CommandGenerator(_random) { Payloads = ReadPayloads() };
        foreach (CommandDoc doc in all.Where(doc => which(doc) && !s_leftOut.Contains(doc.Name)))
        {
            _commands++;
            CommandDoc[] neighbours =
            [
                .. all.Where(other =>
                    other.Group == doc.Group
                    && other.IsData
                    && !s_leftOut.Contains(other.Name)
                    && ListedRefusals.EntryFor(other) is null
                    && Equivalence.IsDetermined(other)
                    && !other.Name.Contains("lex")
                    && !other.Tokens.Contains("BYLEX")
                ),
            ];
            HashSet<string> untried = [.. doc.Tokens.Except(["*"])];
            bool isSimple = !doc.IsData || ListedRefusals.EntryFor(doc) is not null;
            int count = Math.Max(
                settings.Length,
                casesPerArgument * (1 + doc.AllArguments.Length) / (isSimple ? 4 : 1)
            );
            for (int i = 0; i < count || untried.Count > 0; i++)
            {
                Setting setting = settings[i % settings.Length];
                bool isSequence =
                    !isSimple
                    && Equivalence.IsDetermined(doc)
                    && !doc.Name.Contains("lex")
                    && !doc.Tokens.Contains("BYLEX")
                    && doc.Group != "generic"
                    && _random.Next(4) == 0;
                CommandDoc[] docs = isSequence ? [.. _random.GetItems(neighbours, 2), doc] : [doc];
                if (setting == Setting.Script && docs.Any(static one => s_notInScripts.Contains(one.Name)))
                    setting = Setting.Plain;
                int oddities = i >= count ? 0 : _random.Next(5) / 2;
                string[][] commands =
                [
                    .. docs.Select(
                        (one, at) => generator.Next(one, at == docs.Length - 1 ? oddities : 0, setting == Setting.Plain)
                    ),
                ];
                if (oddities == 0)
                    untried.ExceptWith(commands[^1]);
                Compare(new Case(docs, commands, setting, _random.Next(2, 4), _random.Next()));
            }
        }
    }

    public void Dispose()
    {
        _redis.Dispose();
        _ours.Dispose();
    }

    private static Outcome Run(CaseRunner runner, Case test)
    {
        runner.Send(test);
        return runner.Receive(test);
    }

    private static string Shown(object? value) =>
        string.Concat(
            $"{value}"
                .Take(400)
                .Select(static letter => letter is >= ' ' and <= '~' ? $"{letter}" : $"\\x{(int)letter:x2}")
        );

    private string[] ReadPayloads()
    {
        using var client = new RespConnection(redisPort);
        string[] keys = ["text", "ten", "list", "set", "numbers", "hash", "zset", "stream"];
        foreach (string key in keys)
            client.Ask(Samples.Keys[key]);
        string[] payloads = [.. keys.Select(key => RespValue.Parse(client.Ask("DUMP", key)).Text)];
        client.Ask("FLUSHALL");
        return payloads;
    }

    private void Compare(Case test)
    {
        _cases++;
        CommandDoc doc = test.Docs[0];
        bool isRefusedStream = doc.Group == "stream" && ListedRefusals.EntryFor(doc) is not null;
        if (s_oursOnly.Contains(doc.Name) || s_partlyOursOnly.Contains(doc.Name) || isRefusedStream)
        {
            RespValue reply = Run(_ours, test).Replies[0];
            if (ListedRefusals.EntryFor(doc, reply) is { } entry)
                _refusals[entry] = _refusals.GetValueOrDefault(entry) + 1;
            else if (
                !s_partlyOursOnly.Contains(doc.Name)
                || !(test.Commands[0][2].ToUpperInvariant() is "ON" or "0" or "NO" && reply.Text == "OK")
            )
                Fault(test, "reply", "(not asked)", reply);
            return;
        }
        _redis.Send(test);
        Outcome ours = Run(_ours, test);
        Outcome redis = _redis.Receive(test);
        if (Judge(test, redis, ours) is { } refusal)
            _refusals[refusal] = _refusals.GetValueOrDefault(refusal) + 1;
    }

    // Returns the listed refusal by which they differ, or null.
    private string? Judge(Case test, Outcome redis, Outcome ours, int from = 0)
    {
        for (int i = from; i < Math.Max(redis.Replies.Length, ours.Replies.Length); i++)
        {
            (RespValue? wanted, RespValue? got) = (
                redis.Replies.ElementAtOrDefault(i),
                ours.Replies.ElementAtOrDefault(i)
            );
            bool isCommand = i < test.Commands.Length;
            if (
                wanted is not null
                && got is not null
                && (isCommand ? Equivalence.SameReply(test, i, wanted, got) : Equivalence.Same(wanted, got))
            )
                continue;
            if (!isCommand || got is null || ListedRefusals.EntryFor(test.Docs[i], got) is not { } entry)
                return Fault(test, $"reply {i + 1}", wanted, got);
            // All else must be as if the command had not been sent. A refusal in MULTI also fails EXEC.
            Judge(test, Run(_redis, test.Without(i)), ours, i + 1 < test.Commands.Length ? i + 1 : int.MaxValue);
            return entry;
        }
        if (!Equivalence.SameEvents(test, redis.Events, ours.Events))
            return Fault(test, "events", string.Join(", ", redis.Events), string.Join(", ", ours.Events));
        int at = Equivalence.DifferenceInData(test, redis.Data, ours.Data);
        return at < 0
            ? null
            : Fault(test, $"data {at}", redis.Data.ElementAtOrDefault(at), ours.Data.ElementAtOrDefault(at));
    }

    private string? Fault(Case test, string part, object? wanted, object? got)
    {
        Faults.Add($"{Shown(test)}, {part}\n    Redis: {Shown(wanted)}\n    ours:  {Shown(got)}");
        return null;
    }
}
