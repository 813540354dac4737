using System.Text;
using Garnet.server;
using Garnet.server.ACL;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue.Access;

/// <summary>A user of the engine, which enforces its commands, with the patterns that this server enforces.</summary>
internal sealed class ScopedUser(User user, KeyRules rules) : User(user)
{
    public KeyRules Rules => rules;

    /// <summary>Whether this server has anything to check.</summary>
    public bool IsRestricted { get; } =
        !rules.HasAllKeys(KeyUse.Both) || !rules.HasAllChannels || user.CustomCommandsDenied.Count > 0;

    public static KeyRules RulesOf(User user) => (user as ScopedUser)?.Rules ?? KeyRules.Unrestricted;

    /// <summary>A user as a line of an ACL file.</summary>
    public static byte[] Describe(User user) =>
        [.. Encoding.UTF8.GetBytes(user.DescribeUser()), (byte)' ', .. Encoding.Latin1.GetBytes(RulesOf(user).Text)];

    /// <summary>Makes a changed copy of a user, or a new user.</summary>
    /// <param name="before">Null for a new user.</param>
    /// <param name="name">The name.</param>
    /// <param name="rules">As in ACL SETUSER.</param>
    /// <param name="encoding">Of passwords.</param>
    /// <exception cref="FormatException">A rule is malformed or not supported.</exception>
    public static ScopedUser From(User? before, string name, IEnumerable<byte[]> rules, Encoding encoding)
    {
        User user = before is null ? new User(name) : new User(before);
        KeyRules patterns = before is null ? KeyRules.None : RulesOf(before);
        foreach (byte[] rule in rules)
        {
            string text = encoding.GetString(rule);
            try
            {
                patterns = patterns.Apply(rule) ?? ApplyOther(ref user, text, patterns);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                string shown = text is ['>' or '<', ..] ? $"{text[0]}..." : text;
                throw new FormatException($"Error in ACL SETUSER modifier '{shown}': {e.Message}", e);
            }
        }
        return new ScopedUser(user, patterns);
    }

    private static KeyRules ApplyOther(ref User user, string rule, KeyRules patterns)
    {
        string known = rule.ToUpperInvariant();
        if (known is ['(', ..])
            throw new FormatException("selectors are not supported");
        // The engine has no command of this category, and fails for it.
        if (known is "+@STREAM" or "-@STREAM")
        {
            foreach (RespCommandsInfo info in AddedCommands.All)
                if (info.AclCategories.HasFlag(RespAclCategories.Stream))
                    Internals.ApplyRule(null, ref user, $"{rule[0]}{info.Name}");
            return patterns;
        }
        // The first two are about RESTORE of collections, which this server refuses anyway.
        if (known is not ("SANITIZE-PAYLOAD" or "SKIP-SANITIZE-PAYLOAD" or "CLEARSELECTORS"))
            Internals.ApplyRule(
                null,
                ref user,
                known is "ALLCOMMANDS" ? "+@all"
                    : known is "NOCOMMANDS" ? "-@all"
                    : rule
            );
        return known is "RESET" ? KeyRules.None : patterns;
    }
}
