using Garnet.server;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Events;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Streams;

namespace Rum.KeyValue.Commands;

/// <summary>
/// The commands that append to a stream and read it back, with which RQ keeps the results of its jobs. They need the
/// rights to their counterparts for lists.
/// </summary>
internal static class StreamCommands
{
    private static readonly KeyEventRule s_added = new('t', "xadd"),
        s_trimmed = s_added with { Then = new('t', "xtrim") };

    public static IEnumerable<CommandEntry> All =>
        [
            new("xadd", -5, Add, NeedsRoom: true) { LastKey = 1 },
            Reading("xlen", 2),
            Reading("xrange", -4),
            Reading("xrevrange", -4),
        ];

    /// <summary>OBJECT ENCODING. The engine takes a stream for a hash table.</summary>
    public static void TellEncoding(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.Engine.AskType(command[2]).Text.SequenceEqual("stream"u8))
            reply.Bulk("stream"u8);
        else
            reply.Raw(session.Engine.Ask(command).Bytes);
    }

    private static CommandEntry Reading(string name, int arity) =>
        new(name, arity, (session, command, reply) => Read(session, name, command, reply)) { LastKey = 1 };

    private static void Add(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = Borrow(session);
        if (!session.MayRun(RespCommand.RPUSH, "xadd", reply))
            return;
        byte[][] words = command.ToArrays();
        _ = new StreamAppend(words.AsSpan(2));
        // The engine would copy a collection of another type before it refuses, which fails those who watch it.
        if (loan.Engine.AskType(words[1]).ToString() is not ("stream" or "none"))
            throw new CommandException(ErrorTexts.WrongType);
        PendingEvent? pending = session.Server.Events.Begin(s_added, session.Database, command);
        CommandWriter add = loan.Engine.Question(words.Length + 2).Add(StreamFunctions.Write);
        Reply added = loan.Engine.Expect(AddWords(add, words).Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));
        if (added.IsNull)
        {
            reply.Null();
            return;
        }
        ReadOnlySpan<byte> parts = added.Elements;
        reply.Raw(Reply.Take(ref parts).Bytes);
        KeyEventRule happened = Reply.Take(ref parts).Integer > 0 ? s_trimmed : s_added;
        if (pending is { } begun)
            session.Server.Events.Publish(begun with { Rule = happened }, session.Database, command, added);
    }

    private static void Read(ClientSession session, string name, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = Borrow(session);
        if (!session.MayRun(RespCommand.LRANGE, name, reply))
            return;
        byte[][] words = command.ToArrays();
        if (name != "xlen")
            _ = new StreamRange(words.AsSpan(2), isReversed: name == "xrevrange");
        Reply read = loan.Engine.Ask(AddWords(loan.Engine.Question(words.Length + 1).Add(StreamFunctions.Read), words));
        if (read.IsNull)
            reply.NullArray();
        else
            reply.Raw(read.Bytes);
    }

    // Whether the key is this server's was checked before, which used up the client's ASKING.
    private static Loan Borrow(ClientSession session) => new(session.Server.Engine, session.Database, isAsking: true);

    // The engine takes the key first.
    private static CommandWriter AddWords(CommandWriter to, byte[][] words)
    {
        to.Add(words[1]).Add(words[0]);
        foreach (byte[] word in words.AsSpan(2))
            to.Add(word);
        return to;
    }
}
