using System.Globalization;

namespace Rum.Tests;

/// <summary>Makes commands from their documentation: valid ones, and ones with odd values or a broken form.</summary>
internal sealed class CommandGenerator(Random random)
{
    private readonly List<(string Word, ArgumentDoc? Of)> _words = [];

    /// <summary>What RESTORE is given.</summary>
    public required string[] Payloads { get; init; }

    /// <summary>A command with so many oddities.</summary>
    public string[] Next(CommandDoc command, int oddities, bool mayBlock)
    {
        _words.Clear();
        AddAll(command, command.Arguments);
        bool byLex = _words.Exists(static one => one.Word == "BYLEX");
        if (byLex || _words.Exists(static one => one.Word == "BYSCORE"))
            Replace(static of => of.Type == "string", _ => Pick(Samples.Bounds(byLex)));
        for (int i = 0; i < oddities; i++)
            Distort(command);
        string[] words = [.. command.Name.Split(' '), .. _words.Select(static one => one.Word)];
        for (int i = 1; i < words.Length; i++)
            words[i] = Tamed(command, words, i, mayBlock);
        return words;
    }

    private string Pick(string[] values) => values[random.Next(values.Length)];

    private void AddAll(CommandDoc command, ArgumentDoc[] arguments)
    {
        for (int i = 0; i < arguments.Length; i++)
        {
            int before = _words.Count;
            Add(command, arguments[i]);
            if (i > 0 && arguments[i - 1].Name == "numkeys")
                _words[before - 1] = ($"{_words.Count - before}", arguments[i - 1]);
        }
    }

    private void Add(CommandDoc command, ArgumentDoc argument)
    {
        if (argument.Flags.Contains("optional") && random.Next(2) == 0)
            return;
        int times =
            argument.Name == "weight" ? _words.Count(static one => one.Of?.Name == "key")
            : argument.Flags.Contains("multiple") ? random.Next(1, 4)
            : 1;
        for (int i = 0; i < times; i++)
        {
            if (argument.Token is { } token && (i == 0 || argument.Flags.Contains("multiple_token")))
                _words.Add((token, null));
            if (argument.Type == "oneof")
                Add(command, argument.Parts[random.Next(argument.Parts.Length)]);
            else if (argument.Type == "block")
                AddAll(command, argument.Parts);
            else if (argument.Type != "pure-token")
                _words.Add(
                    (Pick(argument.Name == "serialized-value" ? Payloads : Samples.Usual(command, argument)), argument)
                );
        }
    }

    private void Replace(Predicate<ArgumentDoc> which, Func<ArgumentDoc, string> value)
    {
        for (int i = 0; i < _words.Count; i++)
            if (_words[i].Of is { } of && which(of))
                _words[i] = (value(of), of);
    }

    private void Distort(CommandDoc command)
    {
        int at = random.Next(_words.Count);
        switch (_words.Count == 0 ? 0 : random.Next(12))
        {
            case 0:
                _words.Add((Pick([.. command.Tokens, "x", "1"]), null));
                break;
            case 1:
                _words.RemoveAt(random.Next(2) == 0 ? at : _words.Count - 1);
                break;
            case 2 when command.Arguments.Length > 0:
                Add(command, command.Arguments[random.Next(command.Arguments.Length)] with { Flags = [] });
                break;
            default:
                (string word, ArgumentDoc? of) = _words[at];
                _words[at] = of is not null
                    ? (Pick(Samples.Odd(command, of)), of)
                    : (
                        Pick([
                            word.ToLowerInvariant(),
                            CultureInfo.InvariantCulture.TextInfo.ToTitleCase(word.ToLowerInvariant()),
                            $"{word}X",
                        ]),
                        null
                    );
                break;
        }
    }

    // Replaces what would wait, take gigabytes, race with the clock, or has no defined result in Redis.
    private static string Tamed(CommandDoc command, string[] words, int at, bool mayBlock)
    {
        string word = words[at],
            name = command.Name;
        bool isInteger = long.TryParse(word.TrimStart('#'), out long number);
        if (Samples.Keys.TryGetValue(word, out string[]? made))
        {
            if (made[0] == "PFADD" && command.Group != "hyperloglog")
                return "text";
            if (made[0] is "ZADD" or "GEOADD" && command.Group == "geo")
                return "geo";
            // Ranges of members are defined only where all scores are equal.
            if (made[0] is "ZADD" or "GEOADD" && words.Any(IsLex))
                return "lex";
        }
        return name switch
        {
            "lpos" when number == long.MinValue => $"{-long.MaxValue}",
            // Redis stores 0 for a new member, but replies -0. The manual lists that difference.
            "zincrby"
            or "zadd"
                when word == "-0" && (name == "zincrby" || words.Contains("INCR", StringComparer.OrdinalIgnoreCase)) =>
                "0",
            "xadd" when word == "*" => "9-*",
            "wait" when at == 1 && number > 0 => "0",
            "blmpop" or "bzmpop" => mayBlock && at == 1 ? Brief(word) : word,
            "blpop" or "brpop" or "blmove" or "brpoplpush" or "bzpopmin" or "bzpopmax" => mayBlock
            && at == words.Length - 1
                ? Brief(word)
                : word,
            "setbit" or "setrange" or "bitfield" when number is > 1000 and < 1L << 32 => "1000",
            "srandmember" or "hrandfield" or "zrandmember" when number is < -1000 and > long.MinValue => "-1000",
            "expire"
            or "pexpire"
            or "setex"
            or "psetex"
            or "set"
            or "getex"
            or "restore"
                when isInteger
                    && number is > 0 and <= 1000
                    && !words[at - 1].EndsWith("AT", StringComparison.Ordinal)
                    && words[at - 1] != "FREQ" => "100000000",
            _ => word,
        };
    }

    private static bool IsLex(string word) =>
        word.EndsWith("BYLEX", StringComparison.OrdinalIgnoreCase) || word == "zlexcount";

    private static string Brief(string timeout) =>
        timeout is "x" or "" or "-1" or "nan" or "1e" or " 1" or "1 " or "1e5000" ? timeout : "0.002";
}
