using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Lookups;

/// <summary>
/// Counts the hits and misses of one connection by its replies. The engine's own counters omit collections, and include
/// writes and this server's own questions. A key that must be looked up again counts as it is after its batch or
/// transaction. One thread at a time.
/// </summary>
internal sealed class LookupCounter(LookupFigures figures, GarnetEngine engine)
{
    private const int BatchMax = 1024;

    // EXISTS for each key that a reply leaves open.
    private readonly CommandWriter _questions = new();
    private (LookupRule? Rule, int Length, int Words, ReplySummary Reply)[] _batch = [];
    private ReplyScanner _scanner;
    private int _commands,
        _replies,
        _untilLastRead;
    private long _hits,
        _keys;

    /// <summary>Whether the batch must go to the engine before another command is added.</summary>
    public bool IsFull => _commands == BatchMax;

    /// <summary>Adds a command to the batch that the engine will answer directly.</summary>
    public void Expect(LookupRule? rule, CommandFrame command)
    {
        if (_commands == _batch.Length)
            Array.Resize(ref _batch, Math.Max(4, 2 * _commands));
        if (rule?.OnlyIf?.Invoke(command) == false)
            rule = null;
        _batch[_commands++] = (rule, command.Bytes.Length, command.Count, default);
        if (rule is not null)
            _untilLastRead = _commands;
    }

    /// <summary>Takes the next block of the engine's replies to the batch.</summary>
    public void See(ReadOnlySpan<byte> replies)
    {
        while (_replies < _untilLastRead && _scanner.TryTake(ref replies, out _batch[_replies].Reply))
            _replies++;
    }

    /// <summary>Counts the batch, which the engine has carried out, and begins another.</summary>
    public void EndBatch(ReadOnlySpan<byte> commands, int database)
    {
        int answered = _replies;
        (_commands, _replies, _untilLastRead, _scanner) = (0, 0, 0, default);
        foreach ((LookupRule? rule, int length, int words, ReplySummary reply) in _batch.AsSpan(0, answered))
        {
            if (rule is not null)
                Add(rule, new CommandFrame(commands[..length], words), reply);
            commands = commands[length..];
        }
        Publish(database);
    }

    /// <summary>Counts a command whose whole reply is at hand.</summary>
    public void Count(LookupRule rule, CommandFrame command, ReadOnlySpan<byte> reply, int database)
    {
        ReplyScanner scanner = default;
        if (rule.OnlyIf?.Invoke(command) != false && scanner.TryTake(ref reply, out ReplySummary summary))
            Add(rule, command, summary);
        Publish(database);
    }

    private void Add(LookupRule rule, CommandFrame command, ReplySummary reply)
    {
        if (reply.IsError)
            return;
        int keys = rule.KeysOf(command);
        _keys += keys;
        if (rule.Evidence == Evidence.Complete)
            _hits += Math.Min(keys, reply.Values + reply.EmptyStrings);
        else if ((rule.Evidence, reply.Values) is (Evidence.OfHits, > 0) or (Evidence.OfHitsAfterCursor, > 1))
            _hits += keys;
        else
            AddQuestions(command, rule.FirstKey, keys);
    }

    private void AddQuestions(CommandFrame command, int first, int keys)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at >= first)
                _questions.Begin(2).Add("EXISTS"u8).Add(word);
            if (++at == first + keys)
                break;
        }
    }

    private void Publish(int database)
    {
        if (!_questions.Written.IsEmpty)
        {
            EngineSession session = engine.Borrow(database);
            _hits += session.AskAll(_questions.Written).Count(":1\r\n"u8);
            engine.Return(session, database);
            _questions.Clear();
        }
        figures.Add(_hits, _keys - _hits);
        (_hits, _keys) = (0, 0);
    }
}
