using System.Globalization;
using Garnet.server;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands whose effect depends on a hash field that expires. A start repeats the logged commands by the clock of
/// the start, when that field may be gone. So they are logged as their effect: the field's value and its new expiry.
/// A start that finds all fields expired also deletes the key with its own expiry. So in a store that has ever had such
/// a field, each write of a field logs the key's expiry again.
/// </summary>
internal sealed class FieldExpiries(SiloStore? store)
{
    // What the engine replies for a field.
    private const long Missing = -2,
        Never = -1,
        Unchanged = 0,
        Changed = 1,
        Deleted = 2;

    public IEnumerable<CommandEntry> All =>
        [
            .. from name in (string[])["hexpire", "hpexpire", "hexpireat", "hpexpireat"]
            select new Planner(Expire).For(name, -6),
            new Planner(Persist).For("hpersist", -5),
            .. from name in (string[])["hset", "hmset"]
            select new Planner(AddWrite).For(name, -4, needsRoom: true) with
            {
                OnlyIf = _ => AreUsed,
            },
            new Planner(SetIfMissing, (engine, command) => !AreUsed && IsLasting(engine, command), "hset", "hsetnx")
            {
                ReadsField = true,
            }.For("hsetnx", 4, needsRoom: true),
        ];

    /// <summary>Whether a field has ever been given an expiry, as far as the store has noted it.</summary>
    public bool AreUsed => store is { HasFieldExpiries: true };

    /// <summary>Adds a command that writes fields, whichever of them have expired.</summary>
    public static void AddWrite(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        changes.Add(command);
        KeepKeyExpiry(engine, command[1], changes);
    }

    /// <summary>Whether the field that follows a command's key has no expiry.</summary>
    public static bool IsLasting(EngineSession engine, CommandFrame command) =>
        ExpiryOf(engine, command[1], command[2]) < 0;

    /// <summary>Adds what changes a field's value and keeps its expiry, which HSET alone would end.</summary>
    public static void SetValue(
        EngineSession engine,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> field,
        byte[] value,
        Changes changes
    )
    {
        changes.Begin(4).Add("HSET"u8).Add(key).Add(field).Add(value);
        if (ExpiryOf(engine, key, field) is >= 0 and long ms)
            AddExpiry(key, field, ms, changes.Begin(6));
        KeepKeyExpiry(engine, key, changes);
    }

    /// <summary>For pairs of fields and values, each expiry: -1 for none, -2 if the field is gone.</summary>
    public static List<long> ReadAll(EngineSession engine, ReadOnlySpan<byte> key, List<byte[]> pairs)
    {
        List<long> all = [];
        foreach (byte[][] some in pairs.Chunk(2000))
        {
            int count = some.Length / 2;
            CommandWriter question = engine
                .Question(4 + count)
                .Add("HPEXPIRETIME"u8)
                .Add(key)
                .Add("FIELDS"u8)
                .Add(count);
            for (int i = 0; i < some.Length; i += 2)
                question.Add(some[i]);
            for (ReadOnlySpan<byte> times = engine.Ask(question).Elements; !times.IsEmpty; )
                all.Add(Reply.Take(ref times).Integer);
        }
        return all;
    }

    /// <summary>Adds what gives the copy of a hash the expiries that <see cref="ReadAll"/> found.</summary>
    public static void Describe(List<long> expiries, List<byte[]> pairs, ReadOnlySpan<byte> key, CommandWriter to)
    {
        for (int i = 0; i < expiries.Count; i++)
            if (expiries[i] != Never)
                AddExpiry(key, pairs[2 * i], Math.Max(0, expiries[i]), to.Begin(6));
    }

    private static void SetIfMissing(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        if (IsLasting(engine, command))
            AddWrite(engine, command, changes, reply);
        else
            reply.Integer(0);
    }

    private static void Persist(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply) =>
        Change(engine, command, 2, Never, static old => old == Never ? Never : Changed, changes, reply);

    // The engine would also take the field away where XX or GT finds no expiry.
    private void Expire(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            unit = command[0].IsAny("hexpire", "hexpireat") ? 1000 : 1,
            from = command[0].IsAny("hexpire", "hpexpire") ? now : 0;
        if (!TryRead(command[2], out long time) || time < 0 || time > (ExpirySyntax.LatestMs - from) / unit)
        {
            changes.Add(command);
            return;
        }
        store?.NoteFieldExpiries();
        long ms = from + (time * unit);
        string option = command[3].IsAny("NX", "XX", "GT", "LT") ? command[3].Shown().ToUpperInvariant() : "";
        Change(engine, command, option.Length > 0 ? 4 : 3, ms, Outcome, changes, reply);

        long Outcome(long old) =>
            option switch
            {
                "NX" when old != Never => Unchanged,
                "XX" when old == Never => Unchanged,
                "GT" when old == Never || ms <= old => Unchanged,
                "LT" when old != Never && ms >= old => Unchanged,
                _ => ms <= now ? Deleted : Changed,
            };
    }

    // 'outcome' gets the expiry of each field that exists, among those after the word FIELDS.
    private static void Change(
        EngineSession engine,
        CommandFrame command,
        int fieldsAt,
        long ms,
        Func<long, long> outcome,
        Changes changes,
        ReplyWriter reply
    )
    {
        byte[][] words = command.ToArrays();
        byte[] key = words[1];
        if (
            !words[fieldsAt].Is("FIELDS")
            || !TryRead(words[fieldsAt + 1], out long count)
            || count != words.Length - fieldsAt - 2
            || engine.Ask(engine.Question(3).Add("HEXISTS"u8).Add(key).Add(key)).IsError
        )
        {
            // The engine has the error's text.
            changes.Add(command);
            return;
        }
        var planned = new Dictionary<byte[], long>(ByteArrayComparer.Instance);
        int before = changes.Count;
        reply.Array((int)count);
        foreach (byte[] field in words.AsSpan(fieldsAt + 2))
        {
            long old = planned.TryGetValue(field, out long earlier) ? earlier : ExpiryOf(engine, key, field),
                result = old == Missing ? Missing : outcome(old);
            if (result == Changed && old != Never && !TryAddValue(engine, key, field, changes))
                result = Missing;
            if (result == Deleted)
                changes.Begin(3).Add("HDEL"u8).Add(key).Add(field);
            else if (result == Changed && ms != Never)
                AddExpiry(key, field, ms, changes.Begin(6));
            if (result is Changed or Deleted)
                planned[field] = result == Changed ? ms : Missing;
            reply.Integer(result);
        }
        if (changes.Count > before)
            KeepKeyExpiry(engine, key, changes);
    }

    // False: it has just expired.
    private static bool TryAddValue(EngineSession engine, byte[] key, byte[] field, Changes changes)
    {
        Reply value = engine.Ask(engine.Question(3).Add("HGET"u8).Add(key).Add(field));
        if (value.IsNull || value.IsError)
            return false;
        changes.Begin(4).Add("HSET"u8).Add(key).Add(field).Add(value.Text);
        return true;
    }

    private static void AddExpiry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, long ms, CommandWriter begun) =>
        begun.Add("HPEXPIREAT"u8).Add(key).Add(ms).Add("FIELDS"u8).Add(1).Add(field);

    private static void KeepKeyExpiry(EngineSession engine, ReadOnlySpan<byte> key, Changes changes) =>
        changes.KeepExpiry(key, engine.Ask("PEXPIRETIME"u8, key).Integer);

    private static long ExpiryOf(EngineSession engine, ReadOnlySpan<byte> key, ReadOnlySpan<byte> field)
    {
        Reply times = engine.Ask(engine.Question(5).Add("HPEXPIRETIME"u8).Add(key).Add("FIELDS"u8).Add(1).Add(field));
        ReadOnlySpan<byte> elements = times.Elements;
        return times.IsError || elements.IsEmpty ? Missing : Reply.Take(ref elements).Integer;
    }

    // As leniently as the engine, so that it gets only what it refuses.
    private static bool TryRead(ReadOnlySpan<byte> text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
}
