namespace Rum.KeyValue.Scripts;

/// <summary>The errors that Redis words differently for a script than for a client.</summary>
internal static class ScriptErrors
{
    public const string Unknown = "ERR Unknown Redis command called from script",
        WrongCount = "ERR Wrong number of args calling Redis command from script";

    private const string User = "ERR The user executing the script can't",
        NoAccess = "NOPERM this user has no permissions to access one of the";

    // By the beginning of a client's error; the first that matches applies.
    private static readonly (string Client, string Script)[] s_texts =
    [
        ($"{NoAccess} keys", $"{User} access at least one of the keys mentioned in the command arguments"),
        ($"{NoAccess} channels", $"{User} publish to the channel mentioned in the command"),
        ("NOPERM ", $"{User} run this command or subcommand"),
        ("ERR unknown subcommand '", Unknown),
        ("MOVED ", "ERR Script attempted to access a non local key in a cluster node"),
        ("ASK ", "ERR Script attempted to access a non local key in a cluster node"),
        ("CROSSSLOT ", "ERR Script attempted to access a non local key in a cluster node"),
    ];

    /// <summary>What a script gets where a client would get that error.</summary>
    public static string Of(string error)
    {
        foreach ((string client, string script) in s_texts)
        {
            if (error.StartsWith(client, StringComparison.Ordinal))
                return script;
        }
        // That of a subcommand, such as 'object|encoding'.
        return error.StartsWith("ERR wrong number of arguments", StringComparison.Ordinal) && error.Contains('|')
            ? WrongCount
            : error;
    }
}
