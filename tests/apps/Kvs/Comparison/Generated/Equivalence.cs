namespace Rum.Tests;

/// <summary>Which replies count as equal: byte for byte, except where Redis itself promises less.</summary>
internal static class Equivalence
{
    // More than any case takes, and less than the distance between the sample times.
    private const long ClockMs = 600_000;

    private static readonly string[] s_unordered =
    [
        "smembers",
        "sinter",
        "sunion",
        "sdiff",
        "keys",
        "hkeys",
        "hvals",
        "pubsub channels",
        "pubsub shardchannels",
    ];
    private static readonly string[] s_random = ["spop", "srandmember", "hrandfield", "zrandmember", "randomkey"];
    private static readonly string[] s_relative = ["expire", "pexpire", "setex", "psetex", "set", "getex", "restore"];

    // They describe the server itself, so only their type and their errors are compared.
    private static readonly string[] s_ownFacts =
    [
        "acl cat",
        "acl genpass",
        "acl getuser",
        "acl list",
        "client id",
        "client info",
        "client list",
        "command count",
        "command docs",
        "command list",
        "command info",
        "command getkeysandflags",
        "config get",
        "dump",
        "hello",
        "info",
        "lastsave",
        "lolwut",
        "memory usage",
        "memory stats",
        "role",
        "time",
        "object encoding",
        "object idletime",
        "object refcount",
        "slowlog get",
        "slowlog len",
    ];

    /// <summary>Whether a command's reply and effect follow from the data alone.</summary>
    public static bool IsDetermined(CommandDoc doc) =>
        !s_random.Contains(doc.Name)
        && !s_relative.Contains(doc.Name)
        && !doc.Tokens.Contains("ANY")
        && !doc.Name.StartsWith("sort", StringComparison.Ordinal);

    public static bool SameReply(Case test, int at, RespValue redis, RespValue ours)
    {
        (CommandDoc doc, string[] words) = (test.Docs[at], test.Commands[at]);
        if (redis.IsError || ours.IsError)
            return Same(redis, ours);
        if (s_ownFacts.Contains(doc.Name) || doc.Name.EndsWith(" help", StringComparison.Ordinal))
            return redis.Kind == ours.Kind && (redis.Text == "(null)") == (ours.Text == "(null)");
        // A script's array ends at its first null of RESP3, so its length depends on the order.
        if (IsRandom(doc, words))
            return test is { Setting: Setting.Script, Protocol: 3 } && Has(words, "GET")
                ? redis.Kind == ours.Kind
                : Same(Shape(redis), Shape(ours));
        if (doc.Name is "ttl" or "pttl")
            return IsNear(redis, ours, doc.Name == "ttl" ? ClockMs / 1000 : ClockMs);
        if (doc.Name.EndsWith("scan", StringComparison.Ordinal))
            return SameScan(doc, words, redis, ours);
        int width =
            doc.Name == "hgetall" ? 2
            : s_unordered.Contains(doc.Name) || (doc.Tokens.Contains("ANY") && !Has(words, "ASC", "DESC", "COUNT")) ? 1
            : 0;
        return width == 0 ? Same(redis, ours) : Same(Sorted(redis, width), Sorted(ours, width));
    }

    /// <summary>
    /// As docs/using/kvs.md says, a transaction may publish more, and omit the deletion of a key that it fills again.
    /// </summary>
    public static bool SameEvents(Case test, string[] redis, string[] ours)
    {
        if (test.Setting != Setting.Transaction)
            return redis.SequenceEqual(ours);
        int at = -1;
        return redis
            .Where(one => test.Commands.Length == 1 || !one.Contains("__:del ", StringComparison.Ordinal))
            .All(one => (at = Array.IndexOf(ours, one, at + 1)) >= 0);
    }

    /// <summary>Where the data differ, or -1.</summary>
    public static int DifferenceInData(Case test, RespValue[] redis, RespValue[] ours)
    {
        bool isRandom = IsRandom(test.Docs[^1], test.Commands[^1]),
            isRelative = s_relative.Contains(test.Docs[^1].Name);
        for (int i = 0; i < Math.Min(redis.Length, ours.Length); i++)
        {
            if (Same(redis[i], ours[i]) || (isRandom && Same(Shape(redis[i]), Shape(ours[i]))))
                continue;
            if (
                isRelative
                && IsNear(redis[i], ours[i], ClockMs)
                && !redis[i].Text.EndsWith("000000600", StringComparison.Ordinal)
                && !Has(test.Commands[^1], "EXAT", "PXAT", "ABSTTL")
            )
                continue;
            // The last status before it is the reply to TYPE.
            int type = Array.FindLastIndex(redis, i, static one => one.Kind == '+');
            int width = redis[type].Text switch
            {
                "set" => 1,
                "hash" => 2,
                _ => 0,
            };
            if (width == 0 || !Same(Sorted(redis[i], width), Sorted(ours[i], width)))
                return i;
        }
        return redis.Length == ours.Length ? -1 : 0;
    }

    public static bool Same(RespValue a, RespValue b) =>
        a.Kind == b.Kind
        && a.Text == b.Text
        && a.Items.Length == b.Items.Length
        && a.Items.Zip(b.Items).All(static pair => Same(pair.First, pair.Second));

    private static bool IsRandom(CommandDoc doc, string[] words) =>
        s_random.Contains(doc.Name)
        || (doc.Group == "geo" && Has(words, "ANY"))
        || (doc.Name is "sort" or "sort_ro" && words.Length > 1 && HasOpenOrder(words));

    // SORT leaves the order open for a set that it does not sort, and for equal weights with ALPHA. Texts are equal if
    // they are up to a zero byte, and only a list then keeps its order.
    private static bool HasOpenOrder(string[] words)
    {
        string[] make = Samples.Keys.GetValueOrDefault(words[1], ["none"]);
        return Has(words, "ALPHA")
            ? Has(words, "BY") || (make[0] != "RPUSH" && make.Contains(Samples.Binary))
            : Has(words, "BY") && make[0] == "SADD";
    }

    // Cursors are a server's own, so only scans that are complete in one step have the same elements.
    private static bool SameScan(CommandDoc doc, string[] words, RespValue redis, RespValue ours)
    {
        if (redis.Items.Length != 2 || ours.Items.Length != 2)
            return Same(redis, ours);
        int width = doc.Name is "hscan" or "zscan" ? 2 : 1;
        return words[doc.Name == "scan" ? 1 : 2] != "0"
            || redis.Items[0].Text != "0"
            || ours.Items[0].Text != "0"
            || Same(Sorted(redis.Items[1], width), Sorted(ours.Items[1], width));
    }

    private static bool Has(string[] words, params string[] options) =>
        words.Intersect(options, StringComparer.OrdinalIgnoreCase).Any();

    private static bool IsNear(RespValue a, RespValue b, long distance) =>
        Same(a, b)
        || (
            a.Kind == ':'
            && b.Kind == ':'
            && (long.Parse(a.Text), long.Parse(b.Text)) is (> 1000 and long x, > 1000 and long y)
            && Math.Abs(x - y) <= distance
        );

    private static RespValue Shape(RespValue value) =>
        value.Items.Length == 0 && value.Text == "(null)"
            ? value
            : new(
                value.Kind,
                "",
                [
                    .. value.Items.Select(static item =>
                        item.Items.Length > 0 ? Shape(item) : new(item.Kind is '_' ? '$' : item.Kind, "", [])
                    ),
                ]
            );

    private static RespValue Sorted(RespValue value, int width) =>
        value with
        {
            Items =
            [
                .. value
                    .Items.Chunk(width)
                    .OrderBy(static one => one[0].ToString(), StringComparer.Ordinal)
                    .SelectMany(static one => one),
            ],
        };
}
