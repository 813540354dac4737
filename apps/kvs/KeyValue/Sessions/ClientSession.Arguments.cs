using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Scripts;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Sessions;

/// <summary>Reads and checks commands before they run: lines of text, rights and arguments.</summary>
internal sealed unsafe partial class ClientSession
{
    private const int LineMax = 1 << 16;

    private readonly CommandWriter _line = new();

    /// <summary>Whether this client may run a command; if not, the reply says why.</summary>
    public bool IsAllowed(CommandFrame command, ReplyWriter reply)
    {
        if (
            EngineCommands.RightFor(Server.Table.Find(command[0])!.Name, command) is not { } right
            || SessionState.MayRun(Engine.Engine, right)
        )
            return true;
        // The engine refuses it before it reads any argument.
        reply.Raw(Engine.Ask(command).Bytes);
        return false;
    }

    // For an unknown command or a wrong number of strings.
    private void RefuseForm(CommandEntry? entry, string error)
    {
        bool isExec = entry?.Name == "exec";
        _transaction?.Spoil();
        if (isExec && InTransaction)
            DropTransaction();
        _reply.Error(isExec ? $"EXECABORT Transaction discarded because of: {error["ERR ".Length..]}" : error);
    }

    // False: it is wrong, and the reply says why.
    private bool TryRespell(ref CommandEntry entry, ref CommandFrame command, ReplyWriter reply)
    {
        if (!IsAllowed(command, reply))
            return false;
        var review = new Review(entry.Signature!, command, TypeOf);
        if (review.Error is { } error)
        {
            reply.Error(error);
            return false;
        }
        command = review.Command();
        entry = Server.Table.Find(command[0])!;
        return true;
    }

    // Wrong arguments do not abort a transaction: the error is one of EXEC's results.
    private void Queue(CommandEntry entry, CommandFrame command)
    {
        Review? review = entry.IsUsual(command) ? null : new Review(entry.Signature!, command, typeOf: null);
        if (review is { Error: null, IsOpen: false })
        {
            CommandFrame respelled = review.Command();
            _transaction!.Add(Server.Table.Find(respelled[0])!, respelled, review: null);
        }
        else
        {
            _transaction!.Add(entry, command, review);
        }
    }

    private string TypeOf(byte[] key)
    {
        using Loan loan = Borrow();
        Reply type = loan.Engine.AskType(key);
        return type.IsError ? "none" : type.ToString();
    }

    // Runs INCR and its relatives. None of them turns an integer into something else, or the reverse.
    private void RunCounters(ReadOnlySpan<byte> commands, ReplyWriter reply)
    {
        ReadOnlySpan<byte> answers = Engine.AskAll(commands);
        if (!Counters.MayBeOverflow(answers))
        {
            reply.Raw(answers);
            return;
        }
        using Loan loan = Borrow();
        while (!answers.IsEmpty)
        {
            // A command has the form of an array reply.
            Reply command = Reply.Take(ref commands);
            CommandWriter look = Counters.AddLook(loan.Engine.Question(4), new(command.Bytes, command.Count));
            Counters.Answer(Reply.Take(ref answers), loan.Engine.Ask(look), reply);
        }
    }

    /// <summary>
    /// Whether the user has a right of the engine, or a rule with the name of a command that the engine lacks; if not,
    /// the reply says so. Subcommands need this form: the engine refuses an unknown one before it checks any right.
    /// </summary>
    public bool MayRun(RespCommand right, string name, ReplyWriter reply)
    {
        if (
            SessionState.MayRun(Engine.Engine, right)
            || SessionState.UserOf(Engine.Engine).User.CustomCommandsAllowed.Contains(name)
        )
            return true;
        reply.Error($"NOPERM this user has no permissions to run the '{name}' command");
        return false;
    }

    // Checked before every command, so that none depends on its own check.
    private static string? RefusalWithoutUser(CommandEntry entry) =>
        entry.Name is "auth" or "hello" or "quit" or "reset" ? null : "NOAUTH Authentication required.";

    // False: the line isn't whole yet.
    private bool RunLine(ReadOnlySpan<byte> bytes, out int length)
    {
        length = bytes.IndexOf((byte)'\n') + 1;
        if (length == 0)
        {
            if (bytes.Length <= LineMax)
                return false;
            Refuse("too big inline request");
            return true;
        }
        ReadOnlySpan<byte> line = bytes[..(length - 1)];
        if (line.EndsWith("\r"u8))
            line = line[..^1];
        if (!InlineText.TrySplit(line, out List<byte[]> words))
        {
            Refuse("unbalanced quotes in request");
            return true;
        }
        if (words.Count == 0)
            return true;
        _line.Clear();
        _line.Begin(words.Count);
        foreach (byte[] word in words)
            _line.Add(word);
        CommandEntry? entry = Server.Table.Find(words[0]);
        if (entry is not null)
            _batch.Count(entry);
        Run(entry, new CommandFrame(_line.Written, words.Count));
        return true;
    }
}
