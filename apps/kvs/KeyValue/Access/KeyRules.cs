using System.Collections.Immutable;
using System.Text;
using Garnet.server;

namespace Rum.KeyValue.Access;

/// <summary>What a command does with a key, or what a pattern allows.</summary>
[Flags]
internal enum KeyUse
{
    None = 0,
    Read = 1,
    Write = 2,
    Both = Read | Write,
}

/// <summary>The key and channel patterns of a user, in the syntax of Redis 7.</summary>
internal sealed record KeyRules
{
    private ImmutableList<(byte[] Glob, KeyUse Use)> _keys = [];
    private ImmutableList<byte[]> _channels = [];

    /// <summary>Those of a new user: no key and no channel.</summary>
    public static KeyRules None { get; } = new();

    /// <summary>Those of the default user.</summary>
    public static KeyRules Unrestricted { get; } = None.Apply([.. "~*"u8])!.Apply([.. "&*"u8])!;

    /// <summary>Whether every channel is allowed.</summary>
    public bool HasAllChannels => _channels.Exists(static glob => glob is [(byte)'*']);

    /// <summary>The key patterns as rules, in Latin-1; empty when no key is allowed.</summary>
    public string Keys =>
        string.Join(' ', _keys.Select(static one => $"{Prefix(one.Use)}~{Encoding.Latin1.GetString(one.Glob)}"));

    /// <summary>The same for channels.</summary>
    public string Channels => string.Join(' ', _channels.Select(static one => $"&{Encoding.Latin1.GetString(one)}"));

    /// <summary>The rules that make a new user's patterns these, in Latin-1.</summary>
    public string Text => $"{(_keys.IsEmpty ? "resetkeys" : Keys)} {(_channels.IsEmpty ? "resetchannels" : Channels)}";

    /// <summary>The result of one rule; null when the rule is not about keys or channels.</summary>
    /// <exception cref="FormatException">The rule is malformed.</exception>
    public KeyRules? Apply(byte[] rule) =>
        Encoding.Latin1.GetString(rule).ToUpperInvariant() switch
        {
            "ALLKEYS" or "~*" => this with { _keys = [([(byte)'*'], KeyUse.Both)] },
            "ALLCHANNELS" or "&*" => this with
            {
                _channels =
                [
                    [(byte)'*'],
                ],
            },
            "RESETKEYS" => this with { _keys = [] },
            "RESETCHANNELS" => this with { _channels = [] },
            ['&', ..] => WithChannel(rule[1..]),
            ['~', ..] => WithKeys(rule[1..], KeyUse.Both),
            ['%', 'R', '~', ..] => WithKeys(rule[3..], KeyUse.Read),
            ['%', 'W', '~', ..] => WithKeys(rule[3..], KeyUse.Write),
            ['%', 'R', 'W', '~', ..] or ['%', 'W', 'R', '~', ..] => WithKeys(rule[4..], KeyUse.Both),
            _ => null,
        };

    /// <summary>Whether every key may be used in this way.</summary>
    public bool HasAllKeys(KeyUse use) => _keys.Exists(one => one.Glob is [(byte)'*'] && one.Use.HasFlag(use));

    public bool AllowsKey(ReadOnlySpan<byte> key, KeyUse use)
    {
        foreach ((byte[] glob, KeyUse allowed) in _keys)
            if ((allowed & use) == use && Matches(glob, key))
                return true;
        return false;
    }

    /// <summary>As in Redis, a subscription by pattern needs that very pattern.</summary>
    public bool AllowsChannel(ReadOnlySpan<byte> name, bool isPattern)
    {
        foreach (byte[] glob in _channels)
            if (isPattern ? glob is [(byte)'*'] || name.SequenceEqual(glob) : Matches(glob, name))
                return true;
        return false;
    }

    /// <summary>Whether a name matches a glob pattern of Redis.</summary>
    public static unsafe bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name)
    {
        // In Redis this one matches the empty name, too.
        if (pattern is [(byte)'*'])
            return true;
        fixed (byte* glob = pattern)
        fixed (byte* text = name)
            return GlobUtils.Match(glob, pattern.Length, text, name.Length);
    }

    private static string Prefix(KeyUse use) =>
        use switch
        {
            KeyUse.Read => "%R",
            KeyUse.Write => "%W",
            _ => "",
        };

    private static byte[] Checked(byte[] glob, bool followsAll, string reset) =>
        glob.Any(static one => one <= ' ')
            ? throw new FormatException("a pattern cannot contain spaces or control characters")
        : followsAll ? throw new FormatException($"a pattern has no effect after the pattern *; put {reset} before it")
        : glob;

    private KeyRules WithKeys(byte[] glob, KeyUse use) =>
        this with
        {
            _keys = _keys.Add((Checked(glob, HasAllKeys(KeyUse.Both), "resetkeys"), use)),
        };

    private KeyRules WithChannel(byte[] glob) =>
        this with
        {
            _channels = _channels.Add(Checked(glob, HasAllChannels, "resetchannels")),
        };
}
