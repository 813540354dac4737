using System.Numerics.Tensors;
using System.Text;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// BITOP. Garnet 2.2 loses count of its epoch when memory is evicted while it reads a key from the silos, and then
/// never writes or frees any again; and where the result is empty it keeps the old one. So the strings are read one by
/// one, and combined here.
/// </summary>
internal static class BitOpCommand
{
    private const int SourcesMax = 64;

    public static IEnumerable<CommandEntry> All =>
        [new("bitop", -4, Run, NeedsRoom: true) { FirstKey = 2, LastKey = -1 }];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        byte[][] words = command.ToArrays();
        string operation = Encoding.ASCII.GetString(words[1]).ToUpperInvariant();
        if (operation is not ("AND" or "OR" or "XOR" or "NOT"))
            reply.Error(ErrorTexts.Syntax);
        else if (operation == "NOT" && words.Length != 4)
            reply.Error("ERR BITOP NOT must be called with a single source key.");
        else if (words.Length - 3 > SourcesMax)
            reply.Error("ERR Bitop source key limit (64) exceeded");
        else if (session.MayRun("BITOP"u8, reply))
            Combine(session, operation, words[2], words[3..], reply);
    }

    private static void Combine(ClientSession session, string operation, byte[] to, byte[][] sources, ReplyWriter reply)
    {
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        try
        {
            while (true)
            {
                foreach (byte[] source in sources)
                    session.Server.Engine.Watch(engine, session.Database, source);
                byte[]? result = null;
                foreach (byte[] source in sources)
                {
                    Reply value = engine.Ask(engine.Question(2).Add("GET"u8).Add(source));
                    if (value.IsError)
                    {
                        reply.Raw(value.Bytes);
                        engine.Ask(engine.Question(1).Add("UNWATCH"u8));
                        return;
                    }
                    result = result is null ? value.Text.ToArray() : Combine(operation, result, value.Text);
                }
                if (operation == "NOT")
                    TensorPrimitives.OnesComplement<byte>(result, result);
                var store = new CommandWriter();
                store.Begin(1).Add("MULTI"u8);
                if (result!.Length == 0)
                    store.Begin(2).Add("DEL"u8).Add(to);
                else
                    store.Begin(3).Add("SET"u8).Add(to).Add(result);
                store.Begin(1).Add("EXEC"u8);
                if (!engine.TryExecute(store))
                    continue;
                reply.Integer(result.Length);
                return;
            }
        }
        finally
        {
            session.Server.Engine.Return(engine, session.Database);
        }
    }

    // The shorter one counts as if it ended in zeros.
    private static byte[] Combine(string operation, byte[] a, ReadOnlySpan<byte> b)
    {
        var result = new byte[Math.Max(a.Length, b.Length)];
        a.CopyTo(result, 0);
        Span<byte> both = result.AsSpan(0, b.Length);
        if (operation == "AND")
        {
            TensorPrimitives.BitwiseAnd(both, b, both);
            result.AsSpan(b.Length).Clear();
        }
        else if (operation == "OR")
        {
            TensorPrimitives.BitwiseOr(both, b, both);
        }
        else
        {
            TensorPrimitives.Xor(both, b, both);
        }
        return result;
    }
}
