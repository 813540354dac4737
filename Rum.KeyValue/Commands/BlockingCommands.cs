using Rum.KeyValue.Network;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands that wait for a key's elements. Within MULTI and scripts they take what there is, as in Redis: the engine
/// would wait for clients that can't come. And their "nothing" is another one than the engine's: in RESP2 clients tell
/// a missing array from a missing string.
/// </summary>
internal static class BlockingCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            Of("blpop", -3, PopFirst),
            Of("brpop", -3, PopFirst),
            Of("bzpopmin", -3, PopFirst),
            Of("bzpopmax", -3, PopFirst),
            Of("blmpop", -5, PopMany),
            Of("bzmpop", -5, PopMany),
            Of("blmove", 6, Move, needsRoom: true),
            Of("brpoplpush", 4, Move, needsRoom: true),
            new("zmpop", -4, static (session, command, reply) => Array(session.Engine.Ask(command), reply)),
        ];

    private static CommandEntry Of(string name, int arity, OwnCommand atOnce, bool needsRoom = false) =>
        new(
            name,
            arity,
            (session, command, reply) =>
            {
                if (!session.Server.Gate.IsAlone && ServingThread.IsLast)
                    reply.Error("ERR cannot block: the server has reached its limit of threads (ulimit -u, pids.max)");
                else if (!session.Server.Gate.IsAlone)
                    Array(session.AskBlocking(command), reply);
                else if (session.MayRun(command[0], reply))
                    atOnce(session, command, reply);
            },
            NeedsRoom: needsRoom
        );

    private static void PopFirst(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        foreach (byte[] key in command.ToArrays()[1..^1])
        {
            Reply popped = session.Engine.Ask(session.Engine.Question(2).Add(command[0][1..]).Add(key));
            bool isPair = popped.Kind == '*';
            if (popped.IsNull || (isPair && popped.Count == 0))
                continue;
            if (!popped.IsError)
            {
                reply.Array(isPair ? 3 : 2);
                reply.Bulk(key);
            }
            reply.Raw(isPair ? popped.Elements : popped.Bytes);
            return;
        }
        reply.NullArray();
    }

    private static void PopMany(ClientSession session, CommandFrame command, ReplyWriter reply) =>
        Array(AskWithout(session, command, timeAt: 1), reply);

    private static void Move(ClientSession session, CommandFrame command, ReplyWriter reply) =>
        reply.Raw(AskWithout(session, command, timeAt: command.Count - 1).Bytes);

    // The command that doesn't wait has the same name but for the B.
    private static Reply AskWithout(ClientSession session, CommandFrame command, int timeAt)
    {
        CommandWriter question = session.Engine.Question(command.Count - 1);
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at != timeAt)
                question.Add(at == 0 ? word[1..] : word);
            at++;
        }
        return session.Engine.Ask(question);
    }

    private static void Array(Reply answer, ReplyWriter reply)
    {
        if (answer.IsNull)
            reply.NullArray();
        else
            reply.Raw(answer.Bytes);
    }
}
