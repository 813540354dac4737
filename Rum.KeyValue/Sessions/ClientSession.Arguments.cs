using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Scripts;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Sessions;

/// <summary>Commands with wrong or unusual arguments, and replies that need a second look.</summary>
internal sealed unsafe partial class ClientSession
{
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
        Reply type = loan.Engine.Ask("TYPE"u8, key);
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
}
