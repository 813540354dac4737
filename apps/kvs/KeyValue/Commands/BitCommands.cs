using System.Numerics;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>BITPOS, and BITCOUNT of a range. Garnet 2.2.13 gets the ends of ranges and of strings wrong.</summary>
internal static class BitCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("bitcount", -2, Run) { OnlyIf = static command => command.Count > 2, LastKey = 1 },
            new("bitpos", -3, Run) { LastKey = 1 },
        ];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        bool counts = command[0].Is("bitcount");
        long bit = 1;
        if (!counts && (!Numbers.TryRead(command[2], out bit) || bit is not (0 or 1)))
        {
            reply.Error(
                Numbers.TryRead(command[2], out _) ? "ERR The bit argument must be 1 or 0." : ErrorTexts.NoInteger
            );
            return;
        }
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        Reply value = engine.Ask(engine.Question(2).Add("GET"u8).Add(command[1]));
        byte[][] range = command.ToArrays()[(counts ? 2 : 3)..];
        if (value.IsError)
            reply.Raw(value.Bytes);
        else if (value.IsNull)
            reply.Integer(counts || bit == 0 ? 0 : -1);
        else if (ReadRange(range, value.Text.Length, counts, out long first, out long last) is { } wrong)
            reply.Error(wrong);
        else if (counts)
            reply.Integer(Count(value.Text, first, last));
        else
            reply.Integer(first > last ? -1 : Find(value.Text, (int)bit, first, last, endsOpen: range.Length < 2));
        session.Server.Engine.Return(engine, session.Database);
    }

    // The first and last bit.
    private static string? ReadRange(byte[][] words, long bytes, bool counts, out long first, out long last)
    {
        (first, last) = (0, -1);
        if (words.Length > 3 || (counts && words.Length == 1))
            return ErrorTexts.Syntax;
        bool hasWrongUnit = words.Length == 3 && !words[2].Is("BIT") && !words[2].Is("BYTE");
        if (!counts && hasWrongUnit && Numbers.TryRead(words[0], out _))
            return ErrorTexts.Syntax;
        if (
            (words.Length > 0 && !Numbers.TryRead(words[0], out first))
            || (words.Length > 1 && !Numbers.TryRead(words[1], out last))
        )
            return ErrorTexts.NoInteger;
        if (counts && first < 0 && last < first)
        {
            (first, last) = (0, -1);
            return null;
        }
        if (hasWrongUnit)
            return ErrorTexts.Syntax;
        int unit = words.Length == 3 && words[2].Is("BIT") ? 1 : 8;
        long units = bytes * 8 / unit;
        first = unit * Math.Clamp(first < 0 ? units + first : first, 0, units);
        last = (unit * Math.Min(Math.Max(0, last < 0 ? units + last : last), units - 1)) + unit - 1;
        return null;
    }

    private static int BitAt(ReadOnlySpan<byte> text, long at) => (text[(int)(at / 8)] >> (int)(7 - (at % 8))) & 1;

    private static long Count(ReadOnlySpan<byte> text, long first, long last)
    {
        long count = 0;
        for (long at = first; at <= last; )
        {
            bool isWhole = at % 8 == 0 && at + 7 <= last;
            count += isWhole ? BitOperations.PopCount(text[(int)(at / 8)]) : BitAt(text, at);
            at += isWhole ? 8 : 1;
        }
        return count;
    }

    // Without an end, the string counts as followed by zeros.
    private static long Find(ReadOnlySpan<byte> text, int bit, long first, long last, bool endsOpen)
    {
        for (long at = first; at <= last; at++)
        {
            if (BitAt(text, at) == bit)
                return at;
            if (at % 8 != 7)
                continue;
            int same = text[(int)((at / 8) + 1)..].IndexOfAnyExcept(bit == 0 ? byte.MaxValue : byte.MinValue);
            if (same < 0)
                break;
            at += 8L * same;
        }
        return bit == 0 && endsOpen ? last + 1 : -1;
    }
}
