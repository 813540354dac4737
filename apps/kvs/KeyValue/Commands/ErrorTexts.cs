using System.Collections.Frozen;
using System.Text;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Errors as Redis words them, where the engine has other words: programs and their tests compare them.
/// </summary>
internal static class ErrorTexts
{
    /// <summary>For a command that needs room while there is none.</summary>
    public const string NoRoom = "OOM command not allowed when used memory > 'maxmemory'.";

    public const string Syntax = "ERR syntax error",
        NoInteger = "ERR value is not an integer or out of range",
        NoFloat = "ERR value is not a valid float",
        NotFinite = "ERR increment would produce NaN or Infinity",
        Overflow = "ERR increment or decrement would overflow",
        Negative = "ERR value is out of range, must be positive",
        WrongPassword = "WRONGPASS invalid username-password pair or user is disabled.",
        EmptyKey = "ERR empty key names are not supported by this command",
        NoCluster = "ERR This instance has cluster support disabled",
        WrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";

    private const string WrongNumber = "ERR wrong number of arguments for '";

    private static readonly FrozenSet<string> s_ofStreams =
        "xack xautoclaim xclaim xdel xgroup xinfo xpending xread xreadgroup xsetid xtrim"
            .Split(' ')
            .ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenDictionary<string, string> s_texts = new Dictionary<string, string>
    {
        ["ERR value is not an integer or out of range."] = NoInteger,
        ["ERR value is out of range, must be positive."] = Negative,
        ["ERR hash value is not an integer."] = "ERR hash value is not an integer",
        ["ERR hash value is not a float."] = "ERR hash value is not a float",
        ["ERR Protocol version is not an integer or out of range."] =
            "ERR Protocol version is not an integer or out of range",
        ["ERR DB index is out of range."] = "ERR DB index is out of range",
        ["ERR invalid first DB index."] = "ERR invalid first DB index",
        ["ERR invalid second DB index."] = "ERR invalid second DB index",
        ["ERR Unsupported protocol version"] = "NOPROTO unsupported protocol version",
        ["ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is"] =
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
        // Commands that there aren't never get to the engine: it means an option.
        ["ERR unknown command"] = Syntax,
        ["WRONGTYPE Operation against a key holding the wrong kind of value."] = WrongType,
        ["Invalid command specified"] = "ERR Invalid command specified",
        ["WRONGPASS Invalid password"] = WrongPassword,
        ["WRONGPASS Invalid username/password combination"] = WrongPassword,
    }.ToFrozenDictionary();

    public static string WrongCount(string command) => $"{WrongNumber}{command}' command";

    /// <summary>For the commands of streams that there aren't; null for any other name.</summary>
    public static string? OfStreams(ReadOnlySpan<byte> name) =>
        s_ofStreams.Contains(name.Shown())
            ? $"ERR unknown command '{name.Shown()}': for streams rum-kvs has only XADD, XLEN, XRANGE and XREVRANGE. "
                + "Run redis-server under rum run for the others"
            : null;

    /// <summary>The words for an error of the engine; the same ones where they are Redis's.</summary>
    public static string Of(ReadOnlySpan<byte> engine)
    {
        string text = Encoding.Latin1.GetString(engine);
        if (s_texts.TryGetValue(text, out string? words))
            return words;
        return text.StartsWith(WrongNumber, StringComparison.Ordinal)
            ? text.ToLowerInvariant().Replace("err ", "ERR ")
            : text;
    }
}
