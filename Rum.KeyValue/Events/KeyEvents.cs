using System.Text;
using Microsoft.Extensions.Logging;
using Rum.KeyValue.Channels;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Events;

/// <summary>
/// Tells subscribers what happens to keys, as Redis does: __keyspace@0__:KEY gets the event, __keyevent@0__:EVENT the
/// key.
/// </summary>
internal sealed class KeyEvents(Func<GarnetEngine> engine, Broker broker, ILogger logger) : IDisposable
{
    private static readonly string[] s_times = ["EX", "PX", "EXAT", "PXAT"];

    private readonly Lock _gate = new();
    private Expiries? _expiries;

    /// <summary>Whether any is told.</summary>
    public bool IsOn { get; private set; }

    /// <summary>Which ones are.</summary>
    public KeyEventClasses Classes
    {
        get;
        set
        {
            lock (_gate)
            {
                field = value;
                IsOn = value.IsOn;
                if (IsOn && value.Has('x'))
                    _expiries ??= new Expiries(
                        engine,
                        (database, key) => Publish(database, 'x', "expired", key),
                        logger
                    );
                else
                    _ = DropExpiries();
            }
        }
    }

    /// <summary>Tells of a command that was carried out.</summary>
    public void Publish(KeyEventRule rule, int database, CommandFrame command, Reply reply)
    {
        if (reply.IsError || !Happened(rule.When, command, reply))
            return;
        for (KeyEventRule? next = rule; next is not null; next = next.Then)
        {
            string name = char.IsAsciiDigit(next.Name[0])
                ? char.ToLowerInvariant((char)command[next.Name[0] - '0'][0]) + next.Name[1..]
                : next.Name;
            byte[] key = next.Key == 0 ? First(reply) : command[next.Key].ToArray();
            int where = name is "move_to" or "copy_to" ? Target(command, database) : database;
            Publish(next, where, name, key);
            for (int at = next.Key + next.Step; next.Step > 0 && at < command.Count; at += next.Step)
                Publish(next, where, name, command[at].ToArray());
        }
        if (rule.When == KeyEventWhen.Set && Has(command, s_times))
            Publish(database, 'g', "expire", command[1]);
    }

    /// <summary>A database was emptied: none of its keys expires any more.</summary>
    public void Forget(int database) => _expiries?.Forget(database);

    /// <inheritdoc/>
    public void Dispose()
    {
        Task ended;
        lock (_gate)
            ended = DropExpiries();
        ended.GetAwaiter().GetResult();
    }

    // Who turns events off may be a subscriber who is being told of one: he can't wait for the end of that.
    private Task DropExpiries()
    {
        Task ended = _expiries?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        _expiries = null;
        return ended;
    }

    private void Publish(KeyEventRule rule, int database, string name, byte[] key)
    {
        bool isGone = (rule.Empties || name == "expire") && !engine().HasKey(database, key);
        // A time in the past deletes at once.
        Publish(database, rule.Class, isGone && name == "expire" ? "del" : name, key);
        if (isGone && rule.Empties)
            Publish(database, 'g', "del", key);
        _expiries?.Look(database, key);
    }

    private static bool Happened(KeyEventWhen when, CommandFrame command, Reply reply) =>
        when switch
        {
            KeyEventWhen.Positive => reply.Integer > 0,
            KeyEventWhen.Found => !reply.IsNull && !(reply.Kind is (byte)'*' or (byte)'~' && reply.Count == 0),
            // With GET the reply is the old value, whether there is a new one or not.
            KeyEventWhen.Set => reply.IsOk
                || (Has(command, "GET") && (Has(command, "NX") ? reply.IsNull : !Has(command, "XX") || !reply.IsNull)),
            _ => true,
        };

    private static bool Has(CommandFrame command, params ReadOnlySpan<string> options)
    {
        int i = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (i++ < 3)
                continue;
            foreach (string option in options)
            {
                if (Ascii.EqualsIgnoreCase(word, option))
                    return true;
            }
        }
        return false;
    }

    // MOVE key 3, COPY from to DB 3: the only number among their strings behind the keys. MOVE has one key.
    private static int Target(CommandFrame command, int database)
    {
        bool isNext = Ascii.EqualsIgnoreCase(command[0], "MOVE");
        int i = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (i++ < 2)
                continue;
            if (isNext && Numbers.TryRead(word, out long number))
                return (int)number;
            isNext = i > 3 && Ascii.EqualsIgnoreCase(word, "DB");
        }
        return database;
    }

    private static byte[] First(Reply reply)
    {
        ReadOnlySpan<byte> rest = reply.Elements;
        return Reply.Take(ref rest).Text.ToArray();
    }

    private void Publish(int database, char kind, string name, ReadOnlySpan<byte> key)
    {
        if (!Classes.Has(kind))
            return;
        if (Classes.Has('K'))
            Send([.. Encoding.ASCII.GetBytes($"__keyspace@{database}__:"), .. key], Encoding.ASCII.GetBytes(name));
        if (Classes.Has('E'))
            Send(Encoding.ASCII.GetBytes($"__keyevent@{database}__:{name}"), key);
    }

    private void Send(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) =>
        broker.Publish(ChannelKind.Channel, channel, message);
}
