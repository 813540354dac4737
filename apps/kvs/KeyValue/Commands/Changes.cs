using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Commands for the engine that are to run in one transaction.</summary>
internal sealed class Changes
{
    private readonly CommandWriter _commands = new();

    public int Count { get; private set; }

    public ReadOnlySpan<byte> Written => _commands.Written;

    /// <summary>Begins a command of so many strings.</summary>
    public CommandWriter Begin(int strings)
    {
        Count++;
        return _commands.Begin(strings);
    }

    public void Add(CommandFrame command)
    {
        Count++;
        _commands.Append(command.Bytes);
    }

    /// <summary>Gives a key the expiry that PEXPIRETIME reported, if any.</summary>
    public void KeepExpiry(ReadOnlySpan<byte> key, long expiresMs)
    {
        if (expiresMs >= 0)
            Begin(3).Add("PEXPIREAT"u8).Add(key).Add(expiresMs);
    }

    /// <summary>Runs them, and returns the reply to EXEC.</summary>
    public Reply Execute(EngineSession engine)
    {
        CommandWriter all = engine.Question(1).Add("MULTI"u8);
        all.Append(_commands.Written);
        ReadOnlySpan<byte> replies = engine.AskAll(all.Begin(1).Add("EXEC"u8).Written);
        for (int i = 0; i <= Count; i++)
            Reply.Take(ref replies);
        return Reply.Take(ref replies);
    }

    public void Clear()
    {
        Count = 0;
        _commands.Clear();
    }
}
