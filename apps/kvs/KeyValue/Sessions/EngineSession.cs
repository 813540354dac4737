using Garnet.networking;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>A session of the engine whose replies can be read here. One thread at a time.</summary>
internal sealed unsafe class EngineSession(ReplySender sender, IMessageConsumer engine, EngineGate gate) : IDisposable
{
    private readonly CommandWriter _question = new();
    private Changes? _changes;

    /// <summary>The engine's session, which holds the database, the user and the subscriptions.</summary>
    public IMessageConsumer Engine => engine;

    /// <summary>Begins a question.</summary>
    public CommandWriter Question(int count)
    {
        _question.Clear();
        return _question.Begin(count);
    }

    /// <summary>An empty list of changes, which is valid until the next call.</summary>
    public Changes BeginChanges()
    {
        (_changes ??= new()).Clear();
        return _changes;
    }

    /// <summary>Asks one thing; the reply stays as it is until the next question.</summary>
    public Reply Ask(CommandWriter command)
    {
        ReadOnlySpan<byte> replies = AskAll(command.Written);
        return Reply.Take(ref replies);
    }

    /// <summary>Asks one thing as it came.</summary>
    public Reply Ask(CommandFrame command)
    {
        ReadOnlySpan<byte> replies = AskAll(command.Bytes);
        return Reply.Take(ref replies);
    }

    /// <summary>Asks a command that takes only a key.</summary>
    public Reply Ask(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) => Ask(Question(2).Add(name).Add(key));

    /// <summary>Asks TYPE, to which the engine gives no reply for a <see cref="StreamObject"/>.</summary>
    public Reply AskType(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> replies = AskAll(Question(2).Add("TYPE"u8).Add(key).Written);
        if (replies.IsEmpty)
            replies = "+stream\r\n"u8;
        return Reply.Take(ref replies);
    }

    /// <summary>Asks one thing for a client's command, which an error ends.</summary>
    public Reply Expect(CommandWriter command) =>
        Ask(command) is var answer && answer.IsError ? throw new CommandException(answer.ToString()) : answer;

    /// <summary>Asks several things at once; the replies stand one behind the other.</summary>
    public ReadOnlySpan<byte> AskAll(ReadOnlySpan<byte> commands)
    {
        sender.Catch();
        try
        {
            // The engine puts names into upper case where they stand.
            fixed (byte* start = commands)
                Pass(start, commands.Length);
        }
        finally
        {
            sender.Release();
        }
        return sender.Caught;
    }

    /// <summary>
    /// Carries out a transaction, from MULTI to EXEC. False: a watched key has changed, and nothing was done.
    /// </summary>
    public bool TryExecute(CommandWriter transaction) => !Execute(transaction).IsNull;

    /// <summary>
    /// The same for one that has <see cref="StreamFunctions"/>, which the engine takes only outside of one.
    /// </summary>
    public bool TryExecuteAlone(CommandWriter transaction)
    {
        ReadOnlySpan<byte> multi = "*1\r\n$5\r\nMULTI\r\n"u8,
            exec = "*1\r\n$4\r\nEXEC\r\n"u8;
        using EngineGate.Alone alone = gate.EnterAlone();
        if (!TryExecute(Question(1).Add("MULTI"u8).Begin(1).Add("EXEC"u8)))
            return false;
        for (ReadOnlySpan<byte> replies = AskAll(transaction.Written[multi.Length..^exec.Length]); !replies.IsEmpty; )
            if (Reply.Take(ref replies) is { IsError: true } error)
                throw new InvalidOperationException(error.ToString());
        return true;
    }

    /// <summary>Carries out a transaction, and returns the reply to EXEC.</summary>
    public Reply Execute(CommandWriter transaction)
    {
        ReadOnlySpan<byte> replies = AskAll(transaction.Written);
        Reply last;
        do last = Reply.Take(ref replies);
        while (!replies.IsEmpty);
        return last.IsError ? throw new InvalidOperationException(last.ToString()) : last;
    }

    /// <summary>Has the engine carry out commands and reply to the client.</summary>
    public void Pass(byte* commands, int length)
    {
        if (length == 0)
            return;
        gate.Enter(engine, commands, length);
        try
        {
            engine.TryConsumeMessages(commands, length);
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => engine.Dispose();
}
