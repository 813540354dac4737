namespace Rum.Tests;

/// <summary>The keys that generated commands find, and the values that they are given.</summary>
internal static class Samples
{
    public const string Binary = "\0\xff\r\n\x80*";

    private const string Max = "9223372036854775807",
        Min = "-9223372036854775808";

    /// <summary>Each key with the command that makes it; "none" and "new" do not exist.</summary>
    public static Dictionary<string, string[]> Keys { get; } =
        new[]
        {
            "SET,text,hello world",
            "SET,text2,yellow word",
            "SET,ten,10",
            "SET,decimal,10.1",
            "SET,empty,",
            $"SET,max,{Max}",
            $"SET,min,{Min}",
            "SET,zeros,007",
            "SET,plus,+5",
            "SET,minus-zero,-0",
            "SET,blank, 1",
            "SET,huge,1e400",
            "SET,ones,\xff\xff\xff",
            $"SET,{Binary},{Binary}",
            "SET,,x",
            $"RPUSH,list,a,b,c,a,,{Binary},a,1,",
            "RPUSH,list2,3,1,2.5,-1,10",
            "RPUSH,list1,a",
            $"SADD,set,a,b,c,,{Binary}",
            "SADD,set2,b,c,d,1",
            "SADD,set1,a",
            "SADD,numbers,1,2,3,-7",
            $"HSET,hash,a,1,b,text,c,10.1,,,{Binary},{Binary},1,{Max},d,007",
            "HSET,hash1,a,-5",
            $"ZADD,zset,1,a,2,b,2,c,-1.5,,0.1,{Binary},inf,1,-inf,d",
            "ZADD,zset2,0,b,1e20,c,3.3,d,1e-7,e",
            "ZADD,zset1,1,a",
            $"ZADD,lex,0,a,0,b,0,c,0,aa,0,,0,-,0,+,0,{Binary}",
            "GEOADD,geo,13.361389,38.115556,a,15.087269,37.502669,b,12.5,41.9,c,-122.27,37.8,d,179.9,-16.5,,"
                + "-179.9,-16.6,1",
            $"XADD,stream,5-3,a,1,{Binary},",
            "XADD,stream0,MAXLEN,0,9-7,a,1",
            "PFADD,log,a,b,c",
            "PFADD,log2,c,d",
        }
            .Select(static line => line.Split(','))
            .ToDictionary(static words => words[1]);

    /// <summary>Names of keys, whether they exist or not.</summary>
    public static string[] KeyNames { get; } = [.. Keys.Keys, "none", "new"];

    private static readonly string[] s_members = ["a", "a", "b", "c", "d", "1", "z", "", Binary],
        s_oddIntegers =

        [
            "",
            "x",
            "0",
            "-1",
            "-0",
            "+1",
            "01",
            " 1",
            "1 ",
            "1.5",
            "1e2",
            "(1",
            Binary,
            "100",
            "-100",
            "2147483647",
            "2147483648",
            "-2147483648",
            "-2147483649",
            "4294967296",
            "9007199254740993",
            "9223372036854775",
            Max,
            Min,
            "-9223372036854775807",
            "9223372036854775808",
            "-9223372036854775809",
            "18446744073709551616",
        ],
        s_oddFloats =

        [
            "",
            "x",
            "0",
            "-0",
            "+1",
            "01",
            " 1",
            "1 ",
            ".5",
            "5.",
            ".",
            "1e",
            "1E3",
            "1,5",
            "0x10",
            "0x1.8p1",
            "inf",
            "-inf",
            "+inf",
            "Infinity",
            "nan",
            "1e308",
            "-1e308",
            "1e309",
            "1e-320",
            "1e-400",
            "1e5000",
            "1e17",
            "1e-5",
            "0.30000000000000004",
            "123456789012345678901234567890",
            Max,
            Binary,
            "(",
            "(inf",
            "(-inf",
            "((1",
            "[1",
            "-1",
        ],
        s_scores = ["-inf", "+inf", "0", "1", "2", "(1", "(2", "-1.5", "0.1", "5"],
        s_bounds = ["-", "+", "[a", "(a", "[b", "(c", "[z", "[", "(", "[aa"],
        s_oddBounds = ["", "a", "-a", "+a", "[-", "(-", "[+", "(+", $"[{Binary}", "1"],
        s_ids = ["0-1", "5", "5-3", "5-4", "5-*", "6-*", "9-*", "10-0", "18446744073709551615-18446744073709551615"],
        s_oddIds = ["0-0", "0-*", "-", "+", "(-", "(", "(0-0", "5-", "-5", "5--1", "5-+4", "7-1-1", "*-1", "7-**"],
        s_indexes = ["0", "0", "1", "2", "3", "7", "20", "-1", "-1", "-2", "-3", "-20"];

    /// <summary>Values that an argument usually has.</summary>
    public static string[] Usual(CommandDoc command, ArgumentDoc argument) =>
        (argument.Name, argument.Type) switch
        {
            ("destination" or "destkey" or "dst" or "newkey", _) => [.. KeysOf(command), "new", "new", "text"],
            (_, "key") => KeysOf(command),
            ("threshold", _) => ["0", "1", "2", "6"],
            ("id", _) when command.Group == "stream" => s_ids,
            ("start" or "end", _) when command.Group == "stream" => [.. s_ids, "-", "-", "+", "+", "(5-3", "(5", "(4"],
            ("min" or "max" or "start" or "stop", "string") when command.Name is "zrange" or "zrangestore" => s_indexes,
            ("min" or "max", "string") => s_bounds,
            ("min" or "max", _) => s_scores,
            ("longitude", _) => ["15", "13.4", "-122.3", "179.95", "0"],
            ("latitude", _) => ["37", "38.2", "-16.4", "0", "80"],
            ("radius" or "width" or "height", _) => ["0", "100", "200", "600", "150000"],
            ("timeout", _) => ["0", "1"],
            ("cursor", _) => ["0"],
            ("seconds" or "milliseconds" or "ttl", _) => ["100000000", "200000001", "3000000000"],
            ("unix-time-seconds", _) => ["1", "3900000000", "4000000000", "4100000000"],
            ("unix-time-milliseconds", _) => ["1", "3900000000499", "4000000000600", "4100000000500"],
            ("encoding", _) => ["u8", "i8", "u1", "i5", "u63", "i64", "u16"],
            ("offset", _) when command.Group == "bitmap" => ["0", "1", "7", "20", "100", "#1", "300"],
            ("bit", _) or ("value", "integer") when command.Name != "bitfield" => ["0", "1"],
            ("operation", _) => ["AND", "OR", "XOR", "NOT"],
            ("type", _) => ["string", "list", "set", "zset", "hash", "stream"],
            ("protover", _) => ["2", "3"],
            ("script", _) => ["return 1", "return {KEYS[1], ARGV[1]}", "return redis.pcall('set', 'new', 1)"],
            ("command-name" or "command", _) => ["get", "set"],
            ("db" or "destination-db" or "index", _) when command.Group != "list" => ["0", "1"],
            ("count" or "limit" or "len" or "num-matches", _) => ["1", "1", "2", "3", "20", "0", "-2"],
            ("increment" or "weight", _) when command.Group == "sorted-set" => ["1", "2", "-1", "0", "0.1"],
            (_, "pattern") when command.Name.StartsWith("sort", StringComparison.Ordinal) =>
            [
                "#",
                "nosort",
                "hash*->a",
                "text*",
                "*",
            ],
            (_, "pattern") => ["*", "a*", "?", "[a-c]", "[^a]*", "\\a", "t*t", "A"],
            (_, "double") => ["1", "2", "0", "-1.5", "0.1", "3.3", "5e3"],
            (_, "integer") => s_indexes,
            _ => s_members,
        };

    /// <summary>Values that are wrong, extreme or of another type.</summary>
    public static string[] Odd(CommandDoc command, ArgumentDoc argument) =>
        (argument.Name, argument.Type) switch
        {
            (_, "key") => [.. KeyNames, .. Enumerable.Repeat("", 8)],
            ("id" or "threshold" or "start" or "end", "string") => [.. s_oddIds, .. s_oddIntegers],
            ("min" or "max" or "start" or "stop", "string") => [.. s_oddBounds, .. s_oddIntegers, .. s_oddFloats],
            ("encoding", _) => ["", "u64", "i65", "i0", "U8", "I8", "x8", "u", "u-1", "i08"],
            ("increment" or "weight", _) when command.Group == "sorted-set" => s_oddFloats,
            (_, "double") => s_oddFloats,
            (_, "integer" or "unix-time") => s_oddIntegers,
            _ => ["", Binary, "NX", "-1", "[", new string('v', 300)],
        };

    /// <summary>The bounds of ZRANGE with BYSCORE or BYLEX.</summary>
    public static string[] Bounds(bool byLex) => byLex ? s_bounds : s_scores;

    private static string[] KeysOf(CommandDoc command) =>
        command.Group switch
        {
            "string" when command.Name.Contains("cr", StringComparison.Ordinal) =>
            [
                "ten",
                "ten",
                "decimal",
                "max",
                "min",
                "zeros",
                "plus",
                "minus-zero",
                "blank",
                "empty",
                "huge",
                "none",
            ],
            "string" or "bitmap" => ["text", "text2", "ten", "empty", "ones", Binary, "none", "list1"],
            "list" => ["list", "list", "list2", "list1", "none"],
            "set" => ["set", "set2", "set1", "numbers", "none"],
            "hash" => ["hash", "hash", "hash1", "none"],
            "sorted-set"
                when command.Tokens.Contains("AGGREGATE")
                    || command.Name.StartsWith("zdiff", StringComparison.Ordinal) =>
            [
                "zset",
                "zset2",
                "zset1",
                "set",
                "set2",
                "none",
            ],
            "sorted-set" => ["zset", "zset", "zset2", "zset1", "none"],
            "geo" => ["geo", "geo", "geo", "none"],
            "hyperloglog" => ["log", "log2", "none"],
            "stream" => ["stream", "stream", "stream0", "none"],
            _ => ["text", "list", "list2", "numbers", "set1", "hash", "zset", "stream", "none"],
        };
}
