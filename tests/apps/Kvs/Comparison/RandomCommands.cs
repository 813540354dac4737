namespace Rum.Tests;

/// <summary>
/// Commands on keys of all types, some of them used often, with values up to a megabyte; and none whose reply has an
/// order of its own.
/// </summary>
internal sealed class RandomCommands(int seed)
{
    private const int Collections = 400,
        LargeBytes = 750_000;
    private const string Later = "4000000000";

    // Statuses are put into words, since they come back from scripts as strings (docs/using/kvs.md).
    private const string TwoCommands = """
        local function run(from, to)
            local reply = redis.pcall(unpack(ARGV, from, to))
            return type(reply) == 'table' and (reply.ok or reply.err) or reply
        end
        return { run(2, ARGV[1] + 1), run(ARGV[1] + 2, #ARGV) }
        """;

    private readonly Random _random = new(seed);
    private readonly int[] _lengths = [0, 10, 100, 700, 1000, 2500, 5000];
    private int _largeGrowth;

    /// <summary>What reads each key that was named so far.</summary>
    public Dictionary<string, string[]> Reads { get; } = [];

    /// <summary>One command, a script, or a transaction.</summary>
    public string[][] Next() =>
        _random.Next(50) == 0
            ?
            [
                ["WATCH", Text()],
                ["MULTI"],
                Step(),
                Step(),
                Step(),
                ["EXEC"],
            ]
            : [Step()];

    private string[] Step() => _random.Next(20) == 0 ? Script(One(), One()) : One();

    private static string[] Script(string[] first, string[] second) =>
        ["EVAL", TwoCommands, "0", $"{first.Length}", .. first, .. second];

    private string[] One() =>
        _random.Next(100) switch
        {
            < 38 => ["SET", Text(), Value()],
            < 41 => Lengthening(),
            < 45 => Other(),
            < 57 => ["GET", Text()],
            < 60 => ["APPEND", Text(), Value()],
            < 66 => [_random.Next(4) == 0 ? "UNLINK" : "DEL", Any()],
            < 69 => ["INCRBY", Key("number", 3000, "GET"), Number(999)],
            < 78 => ["HSET", Hash(), Number(60), Value()],
            < 80 => ["HGET", Hash(), Number(60)],
            < 81 => ["HDEL", Hash(), Number(60)],
            < 85 => ["RPUSH", List(), Value()],
            < 88 => ["LPOP", List()],
            < 90 => ["SADD", Set(), Number(500)],
            < 92 => ["ZADD", Sorted(), Number(1000), Number(200)],
            < 95 => ["EXPIREAT", Any(), Later],
            < 97 => ["PERSIST", Any()],
            _ => Rare(),
        };

    private string[] Rare() =>
        _random.Next(60) switch
        {
            0 => ["APPEND", Large(), "abc"],
            1 => ["SETBIT", Large(), $"{8 * (LargeBytes + (_largeGrowth += 1000))}", "1"],
            2 => ["SETRANGE", Large(), $"{LargeBytes + (_largeGrowth += 1000)}", "q"],
            < 20 => ["GETDEL", Text()],
            < 30 => ["RENAME", Text(), Text()],
            < 40 => ["RENAME", Hash(), Hash()],
            < 45 => ["RENAMENX", List(), List()],
            _ => ["COPY", Text(), Text(), "REPLACE"],
        };

    private string[] Other() =>
        _random.Next(24) switch
        {
            0 => ["SET", Text(), Value(), "KEEPTTL"],
            1 => ["SET", Text(), Value(), "GET", "EXAT", Later],
            2 => ["SETNX", Text(), Value()],
            3 => ["GETSET", Text(), Value()],
            4 => ["GETEX", Text(), "EXAT", Later],
            5 => ["GETEX", Text(), "PERSIST"],
            6 => ["MSET", Text(), Value(), Text(), Value()],
            7 => ["MSETNX", Text(), Value(), Text(), Value()],
            8 => ["MGET", Text(), Text()],
            9 => ["GETRANGE", Text(), Number(50), $"{50 + _random.Next(900)}"],
            10 => ["BITCOUNT", Text()],
            11 => ["BITOP", "XOR", Text(), Text(), Text()],
            12 => ["DEL", Any(), Any()],
            13 => ["EXPIRE", Any(), "-1"],
            14 => ["TYPE", Any()],
            15 => ["LMOVE", List(), List(), "LEFT", "RIGHT"],
            16 => ["LTRIM", List(), "1", "-2"],
            17 => ["HSETNX", Hash(), Number(60), Value()],
            18 => ["SMOVE", Set(), Set(), Number(20)],
            19 => ["SUNIONSTORE", Set(), Set(), Set()],
            20 => ["ZREMRANGEBYRANK", Sorted(), "0", "1"],
            21 => ["ZUNIONSTORE", Sorted(), "2", Sorted(), Sorted(), "AGGREGATE", "MAX"],
            _ => ["EXPIRETIME", Any()],
        };

    private string[] Lengthening() =>
        _random.Next(3) switch
        {
            0 => ["SETRANGE", Text(), Number(3000), "xyz"],
            1 => ["SETBIT", Text(), Number(30_000), "1"],
            _ => ["BITFIELD", Text(), "INCRBY", "u8", $"#{Number(3000)}", "3"],
        };

    private string Any() =>
        _random.Next(5) switch
        {
            0 => Hash(),
            1 => List(),
            _ => Text(),
        };

    private string Text() => Key("text", _random.Next(2) == 0 ? 500 : 20_000, "GET");

    private string Large() => Key("large", 3, "GET");

    private string Hash() => Key("hash", Collections, "HLEN");

    private string Set() => Key("set", Collections, "SCARD");

    private string Sorted() => Key("sorted", Collections, "ZRANGE", "0", "-1");

    private string List() => Key("list", Collections, "LRANGE", "0", "-1");

    private string Key(string kind, int count, string read, params string[] arguments)
    {
        string key = $"{kind}:{Number(count)}";
        Reads[key] = [read, key, .. arguments];
        return key;
    }

    private string Number(int below) => $"{_random.Next(below)}";

    private string Value() => new((char)('a' + _random.Next(26)), _lengths[_random.Next(_lengths.Length)]);
}
