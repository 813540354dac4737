using System.Collections.Frozen;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Lookups;

/// <summary>What a command's reply shows about its keys. Where it shows nothing, they are looked up again.</summary>
internal enum Evidence
{
    /// <summary>It has at least one string or count for each key that exists, and none for the others.</summary>
    Complete,

    /// <summary>A value shows that the keys exist, but an existing key may yield none.</summary>
    OfHits,

    /// <summary>The same, apart from the cursor of a scan.</summary>
    OfHitsAfterCursor,

    None,
}

/// <summary>The keys that a command reads: each is a hit or a miss in Redis' statistics.</summary>
internal sealed record LookupRule(Evidence Evidence, int FirstKey = 1, int Keys = 1)
{
    // For Keys: up to the end of the command, or as many as the word before the first key says.
    private const int Rest = -1,
        Counted = -2;

    private static readonly FrozenDictionary<string, LookupRule> s_rules = new (string Names, LookupRule Rule)[]
    {
        ("get getdel getex getset dump hgetall hkeys hvals hlen llen scard smembers zcard", new(Evidence.Complete)),
        ("set", new(Evidence.Complete) { OnlyIf = ReturnsOldValue }),
        ("mget exists touch", new(Evidence.Complete, Keys: Rest)),
        ("strlen getrange substr getbit bitcount bitfield_ro copy sort sort_ro type", new(Evidence.OfHits)),
        ("ttl pttl expiretime pexpiretime httl hpttl hexpiretime hpexpiretime", new(Evidence.OfHits)),
        ("hget hmget hexists hstrlen hrandfield lrange lindex lpos", new(Evidence.OfHits)),
        ("sismember smismember srandmember zscore zmscore zrank zrevrank zrandmember", new(Evidence.OfHits)),
        ("zrange zrangebyscore zrangebylex zrevrange zrevrangebyscore zrevrangebylex", new(Evidence.OfHits)),
        ("zcount zlexcount geopos geodist geohash geosearch", new(Evidence.OfHits)),
        ("georadius georadius_ro georadiusbymember georadiusbymember_ro", new(Evidence.OfHits)),
        ("xlen xrange xrevrange", new(Evidence.OfHits)),
        ("zrangestore geosearchstore", new(Evidence.OfHits, FirstKey: 2)),
        ("sinter", new(Evidence.OfHits, Keys: Rest)),
        ("sinterstore", new(Evidence.OfHits, FirstKey: 2, Rest)),
        ("sintercard zinter zintercard", new(Evidence.OfHits, FirstKey: 2, Counted)),
        ("zinterstore", new(Evidence.OfHits, FirstKey: 3, Counted)),
        ("hscan sscan zscan", new(Evidence.OfHitsAfterCursor)),
        ("bitpos", new(Evidence.None)),
        ("lcs", new(Evidence.None, Keys: 2)),
        ("sunion sdiff pfcount", new(Evidence.None, Keys: Rest)),
        ("sunionstore sdiffstore", new(Evidence.None, FirstKey: 2, Rest)),
        ("zunion zdiff", new(Evidence.None, FirstKey: 2, Counted)),
        ("zunionstore zdiffstore", new(Evidence.None, FirstKey: 3, Counted)),
        ("bitop", new(Evidence.None, FirstKey: 3, Rest)),
    }
        .SelectMany(static row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Rule)))
        .ToFrozenDictionary();

    /// <summary>Which forms of the command read; null: all.</summary>
    public Predicate<CommandFrame>? OnlyIf { get; private init; }

    /// <summary>The rule of a command; null: it reads no key.</summary>
    public static LookupRule? Of(string name) => s_rules.GetValueOrDefault(name);

    /// <summary>How many keys a command has that was carried out.</summary>
    public int KeysOf(CommandFrame command) =>
        Keys switch
        {
            Rest => command.Count - FirstKey,
            Counted => Numbers.TryRead(command[FirstKey - 1], out long keys) ? (int)keys : 0,
            _ => Keys,
        };

    private static bool ReturnsOldValue(CommandFrame command)
    {
        if (command.Count == 3)
            return false;
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at++ > 2 && word.Is("GET"))
                return true;
        }
        return false;
    }
}
