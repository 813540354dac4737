using System.Globalization;
using System.IO.Hashing;
using Rum.KeyValue.Access;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// SSCAN, HSCAN and ZSCAN. The engine's cursor is a position, which removals shift. This one is a bound on the hashes
/// of the members, so no change makes a scan miss one. Each step reads the whole collection, so there are few steps.
/// </summary>
internal static class CollectionScans
{
    private const int CountByDefault = 10,
        StepsMax = 16,
        WholeUpTo = 512;
    private const ulong Hashes = 1UL << 32;

    public static IEnumerable<CommandEntry> All =>
        [Of("sscan", ValueKind.Set), Of("hscan", ValueKind.Hash), Of("zscan", ValueKind.SortedSet)];

    private static CommandEntry Of(string name, ValueKind kind) =>
        new(name, -3, (session, command, reply) => Scan(session, kind, command, reply)) { LastKey = 1 };

    private static void Scan(ClientSession session, ValueKind kind, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        if (!Numbers.TryReadCursor(command[2], out ulong cursor))
        {
            reply.Error("ERR invalid cursor");
            return;
        }
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        Reply all = KeyValues.AskAll(engine, kind, command[1]);
        var options = new Options(null, CountByDefault, StoredValue.WidthOf(kind));
        if (all.IsError)
            reply.Raw(all.Bytes);
        else if (all.Count > 0 && Read(command.ToArrays(), kind, ref options) is { } wrong)
            reply.Error(wrong);
        else
            Step(all, kind, Math.Min(cursor, Hashes), options, reply);
        session.Server.Engine.Return(engine, session.Database);
    }

    private static string? Read(byte[][] words, ValueKind kind, ref Options options)
    {
        for (int i = 3; i < words.Length; i++)
        {
            if (kind == ValueKind.Hash && words[i].Is("NOVALUES"))
                options = options with { Width = 1 };
            else if (i + 1 < words.Length && words[i].Is("MATCH"))
                options = options with { Pattern = words[++i] };
            else if (i + 1 == words.Length || !words[i].Is("COUNT"))
                return ErrorTexts.Syntax;
            else if (!Numbers.TryRead(words[++i], out long count))
                return ErrorTexts.NoInteger;
            else if (count < 1)
                return ErrorTexts.Syntax;
            else
                options = options with { Count = count };
        }
        return null;
    }

    private static void Step(Reply all, ValueKind kind, ulong from, Options options, ReplyWriter reply)
    {
        int width = StoredValue.WidthOf(kind);
        long members = all.Count / width,
            steps = members <= WholeUpTo ? 1 : Math.Clamp(members / options.Count, 1, StepsMax);
        ulong until = from + ((Hashes + (ulong)steps - 1) / (ulong)steps);
        var found = new ReplyWriter { HasLongScores = reply.HasLongScores };
        int count = 0;
        for (ReadOnlySpan<byte> rest = all.Elements; !rest.IsEmpty; )
        {
            Reply member = Reply.Take(ref rest),
                value = width == 2 ? Reply.Take(ref rest) : member;
            ulong hash = XxHash3.HashToUInt64(member.Text) >> 32;
            if (
                hash < from
                || hash >= until
                || (options.Pattern is { } pattern && !KeyRules.Matches(pattern, member.Text))
            )
                continue;
            found.Raw(member.Bytes);
            if (kind == ValueKind.SortedSet)
                found.Score(value.Text);
            else if (options.Width == 2)
                found.Raw(value.Bytes);
            count += options.Width;
        }
        reply.Array(2);
        reply.Bulk((until < Hashes ? until : 0).ToString(CultureInfo.InvariantCulture));
        reply.Array(count);
        reply.Raw(found.Written);
    }

    // Width: the strings that are returned of each element.
    private readonly record struct Options(byte[]? Pattern, long Count, int Width);
}
