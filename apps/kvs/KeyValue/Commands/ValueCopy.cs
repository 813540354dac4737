using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Copies a key with its value and its expiries, within a database as one transaction. A move to another one is two,
/// in an exclusive section.
/// </summary>
internal static class ValueCopy
{
    /// <summary>False: there is no such key, or there is one in its place already.</summary>
    public static bool Run(
        ServerContext server,
        int fromDatabase,
        byte[] fromKey,
        int toDatabase,
        byte[] toKey,
        bool replace,
        bool delete
    )
    {
        GarnetEngine engine = server.Engine;
        using EngineGate.Alone alone = delete && fromDatabase != toDatabase ? server.Gate.EnterAlone() : default;
        EngineSession from = engine.Borrow(fromDatabase);
        EngineSession to = fromDatabase == toDatabase ? from : engine.Borrow(toDatabase);
        try
        {
            while (true)
            {
                engine.Watch(from, fromDatabase, fromKey);
                engine.Watch(to, toDatabase, toKey);
                bool isFree = to.Ask(to.Question(2).Add("EXISTS"u8).Add(toKey)).Integer == 0;
                if ((!isFree && !replace) || KeyValues.Read(from, fromKey, out long expiresMs) is not { } value)
                {
                    from.Ask(from.Question(1).Add("UNWATCH"u8));
                    to.Ask(to.Question(1).Add("UNWATCH"u8));
                    return false;
                }
                var commands = new CommandWriter();
                commands.Begin(1).Add("MULTI"u8);
                if (!isFree)
                    commands.Begin(2).Add("DEL"u8).Add(toKey);
                KeyValues.Describe(value, expiresMs, toKey, commands);
                if (value.Kind == ValueKind.Hash)
                    FieldExpiries.Describe(
                        FieldExpiries.ReadAll(from, fromKey, value.Strings),
                        value.Strings,
                        toKey,
                        commands
                    );
                if (delete && to == from)
                    commands.Begin(2).Add("DEL"u8).Add(fromKey);
                commands.Begin(1).Add("EXEC"u8);
                if (!KeyValues.TryStore(to, value, commands))
                    continue;
                if (!delete || to == from)
                    return true;
                commands.Clear();
                commands.Begin(1).Add("MULTI"u8).Begin(2).Add("DEL"u8).Add(fromKey).Begin(1).Add("EXEC"u8);
                if (from.TryExecute(commands))
                    return true;

                // The original has changed meanwhile: the copy is old.
                to.Ask(to.Question(2).Add("DEL"u8).Add(toKey));
            }
        }
        finally
        {
            engine.Return(from, fromDatabase);
            if (to != from)
                engine.Return(to, toDatabase);
        }
    }
}
