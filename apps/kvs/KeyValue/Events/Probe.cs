using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Events;

/// <summary>Reads that show whether a command changes anything, where its reply does not.</summary>
/// <param name="Write">Writes them for a command's strings, which may be invalid.</param>
/// <param name="Idle">Their reply before a command that changes nothing; null: the same as after it.</param>
internal sealed record Probe(Action<byte[][], CommandWriter> Write, string? Idle = null)
{
    private const string No = ":0\r\n";

    public static Probe Expiry { get; } =
        new(static (words, to) => to.Begin(2).Add("PEXPIRETIME"u8).Add(words[1]), ":-1\r\n");

    /// <summary>For SMOVE.</summary>
    public static Probe MemberOfTarget { get; } =
        new(static (words, to) => to.Begin(3).Add("SISMEMBER"u8).Add(words[2]).Add(words[3]), ":1\r\n");

    /// <summary>For SETBIT.</summary>
    public static Probe Bit { get; } = new(static (words, to) => AddBytes(to, words[1], words[2], bits: 1));

    /// <summary>For BITFIELD.</summary>
    public static Probe Fields { get; } = new(AddFields);

    public static Probe Exists(int key) => new((words, to) => to.Begin(2).Add("EXISTS"u8).Add(words[key]), No);

    /// <summary>For commands that end with groups of so many strings, the last of which is a member.</summary>
    public static Probe Scores(int width) =>
        new(
            (words, to) =>
            {
                // An option that is taken for a member does no harm.
                to.Begin(2 + ((words.Length - 2) / width)).Add("ZMSCORE"u8).Add(words[1]);
                for (int at = words.Length - 1; at > width; at -= width)
                    to.Add(words[at]);
            }
        );

    private static void AddFields(byte[][] words, CommandWriter to)
    {
        for (int at = 2; at + 2 < words.Length; at++)
            if (words[at].IsAny("SET", "INCRBY") && BitField.TryReadWidth(words[at + 1], out int bits))
                AddBytes(to, words[1], words[at + 2], bits);
    }

    // With the length, since a string that grows by zeros has changed.
    private static void AddBytes(CommandWriter to, byte[] key, byte[] offset, int bits)
    {
        to.Begin(2).Add("STRLEN"u8).Add(key);
        if (BitField.TryReadOffset(offset, bits, out long first))
            to.Begin(4).Add("GETRANGE"u8).Add(key).Add(first / 8).Add((first + bits - 1) / 8);
    }
}
