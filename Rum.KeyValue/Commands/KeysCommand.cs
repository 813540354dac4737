using System.Text;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// KEYS, by SCAN. That of Garnet 2.2.13 takes hold of values that other clients are just replacing: it closes the
/// connection then, or frees an object that is another command's.
/// </summary>
internal static class KeysCommand
{
    private const int KeysAtOnce = 10_000;

    public static IEnumerable<CommandEntry> All => [new("keys", 2, Run)];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        // As in Redis: a scan would also walk into the record that another client is writing.
        using EngineGate.Alone alone = session.Server.Gate.EnterAlone();
        // A key that the cleaning copies meanwhile is found again.
        HashSet<string> seen = [];
        var found = new ReplyWriter();
        // Not in the client's own session, which may lack the right to scan.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        long cursor = 0;
        do
        {
            for (ReadOnlySpan<byte> keys = engine.Scan(ref cursor, KeysAtOnce, command[1]).Elements; !keys.IsEmpty; )
            {
                Reply key = Reply.Take(ref keys);
                if (seen.Add(Encoding.Latin1.GetString(key.Text)))
                    found.Raw(key.Bytes);
            }
        } while (cursor != 0);
        session.Server.Engine.Return(engine, session.Database);
        reply.Array(seen.Count);
        reply.Raw(found.Written);
    }
}
