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

    /// <summary>
    /// Called before a command is carried out; null: it causes no event. Within a transaction nothing is probed, since
    /// the commands before it have not run yet.
    /// </summary>
    public PendingEvent? Begin(KeyEventRule? rule, int database, CommandFrame command, bool inTransaction = false)
    {
        if (!IsOn || (rule?.Form is { } form ? form(rule, command) : rule) is not { } chosen)
            return null;
        PublishExpired(chosen, database, command);
        KeyEventRule last = chosen.Then ?? chosen;
        bool probes = !inTransaction && Classes.Has(last.When == KeyEventWhen.Stored ? 'g' : last.Class);
        byte[]? probed = probes && last.Probe is { } probe ? Ask(probe, database, command) : null;
        return new(chosen, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), probed);
    }

    /// <summary>Tells of a command that was carried out.</summary>
    public void Publish(PendingEvent pending, int database, CommandFrame command, Reply reply)
    {
        if (reply.IsError || !Happened(pending.Rule.When, command, reply))
            return;
        if (ExpiryArgument.Of(command, pending.BeganMs) is { } expiresMs)
        {
            PublishExpiry(pending.Rule, database, command[1].ToArray(), expiresMs, expiresMs <= pending.BeganMs);
            return;
        }
        for (KeyEventRule? rule = pending.Rule; rule is not null; rule = rule.Then)
        {
            bool isStored = rule.When == KeyEventWhen.Stored && reply.Integer > 0;
            if (!isStored && ChangedNothing(rule.Probe, pending.Probed, database, command))
                continue;
            if (isStored || rule.When != KeyEventWhen.Stored)
                PublishChange(rule, database, command, reply);
            else
                PublishChange(new('g', "del", Key: rule.Key), database, command, reply);
        }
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

    private void PublishExpiry(KeyEventRule rule, int database, byte[] key, long expiresMs, bool isPast)
    {
        if (rule.Name == "set")
            Publish(database, rule.Class, rule.Name, key);
        // A time in the past deletes at once, but what is written with one expires.
        bool deletes = isPast && rule.Name != "set";
        Publish(database, 'g', deletes ? "del" : "expire", key);
        _expiries?.Look(database, key, deletes ? null : expiresMs);
    }

    // A command may write them anew before the timer has found them.
    private void PublishExpired(KeyEventRule? rule, int database, CommandFrame command)
    {
        for (; rule is { Key: > 0 } && _expiries is { } expiries; rule = rule.Then)
        {
            foreach (byte[] key in KeysOf(rule, command))
                expiries.PublishIfDue(database, key);
        }
    }

    private bool ChangedNothing(Probe? probe, byte[]? before, int database, CommandFrame command) =>
        probe is not null
        && before is not null
        && (probe.Idle is { } idle ? Ascii.Equals(before, idle) : before.SequenceEqual(Ask(probe, database, command)));

    private byte[] Ask(Probe probe, int database, CommandFrame command)
    {
        var reads = new CommandWriter();
        probe.Write(command.ToArrays(), reads);
        return engine().AskAll(database, reads.Written);
    }

    private void PublishChange(KeyEventRule rule, int database, CommandFrame command, Reply reply)
    {
        string name = char.IsAsciiDigit(rule.Name[0])
            ? char.ToLowerInvariant((char)command[rule.Name[0] - '0'][0]) + rule.Name[1..]
            : rule.Name;
        int where = name is "move_to" or "copy_to" ? Target(command, database) : database;
        foreach (byte[] key in rule.Key == 0 ? [First(reply)] : KeysOf(rule, command))
            Publish(rule, where, name, key);
    }

    private void Publish(KeyEventRule rule, int database, string name, byte[] key)
    {
        bool isEmptied = rule.Empties && !engine().HasKey(database, key);
        Publish(database, rule.Class, name, key);
        if (isEmptied)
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
            KeyEventWhen.Fields => HasWrittenField(command, reply),
            _ => true,
        };

    private static bool HasWrittenField(CommandFrame command, Reply reply)
    {
        int written = command.ToArrays().Skip(2).Count(static word => word.IsAny("SET", "INCRBY"));
        for (ReadOnlySpan<byte> rest = reply.Elements; !rest.IsEmpty; )
            written -= Reply.Take(ref rest).IsNull ? 1 : 0;
        return written > 0;
    }

    private static bool Has(CommandFrame command, string option) => command.Has(option, from: 3);

    private static List<byte[]> KeysOf(KeyEventRule rule, CommandFrame command)
    {
        List<byte[]> keys = [];
        int at = -rule.Key;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at == 0 || (at > 0 && rule.Step > 0 && at % rule.Step == 0))
                keys.Add(word.ToArray());
            at++;
        }
        return keys;
    }

    // MOVE key 3, COPY from to DB 3: the last number among their strings behind the keys. MOVE has one key.
    private static int Target(CommandFrame command, int database)
    {
        bool isNext = Ascii.EqualsIgnoreCase(command[0], "MOVE");
        int i = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (i++ < 2)
                continue;
            if (isNext && Numbers.TryRead(word, out long number))
                database = (int)number;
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
