using Garnet.server;
using Rum.KeyValue.Channels;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Events;
using Rum.KeyValue.Lookups;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Turns the queued commands into transactions of the engine: one, wherever that is possible.</summary>
internal sealed class TransactionRunner(ClientSession session, LookupCounter lookups)
{
    // What plans write with, in the client's session and so with its rights.
    private static readonly RespCommand[] s_planned =
    [
        RespCommand.SET,
        RespCommand.SETRANGE,
        RespCommand.APPEND,
        RespCommand.HSET,
        RespCommand.HDEL,
        RespCommand.PEXPIREAT,
        RespCommand.HPEXPIREAT,
    ];

    public void Execute(Transaction transaction, ReplyWriter reply)
    {
        if (IsWhole(transaction))
        {
            RunParts(transaction, reply);
            return;
        }

        // The engine can't have commands of this server within its transaction, so it gets what stands between them.
        // In an exclusive section nobody sees those parts alone, and they are committed together.
        using (session.Server.Gate.EnterAlone())
            RunParts(transaction, reply);
    }

    // Whether the engine can have all commands as they are.
    private bool IsWhole(Transaction transaction)
    {
        EarlierWrites? earlier = transaction.HasPlanner ? new() : null;
        for (int at = 0; at < transaction.Count; at++)
        {
            CommandEntry entry = transaction.Entry(at);
            CommandFrame command = transaction.Command(at);
            Role role = RoleOf(transaction, at);
            if (role == Role.Own || (role == Role.Planned && !IsSuited(entry.Planner!, command, earlier!)))
                return false;
            earlier?.Add(entry, command);
        }
        return true;
    }

    // The user or its patterns may have changed since a command was queued; RunOwn then refuses it.
    private Role RoleOf(Transaction transaction, int at)
    {
        CommandEntry entry = transaction.Entry(at);
        CommandFrame command = transaction.Command(at);
        return session.RefusalOf(entry, command) is not null || transaction.Review(at) is { IsOpen: true } ? Role.Own
            : transaction.Review(at) is not null ? Role.Wrong
            : entry.NotAfterIf?.Invoke(command) == true ? Role.Own
            : entry is not { Before: null, After: null } || !session.NeedsOwn(entry, command) ? Role.Engine
            : entry.Planner is null ? Role.Own
            // Without a planner, it needed no plan yet when it was queued.
            : transaction.HasPlanner ? Role.Planned
            : Role.Engine;
    }

    private bool IsSuited(Planner planner, CommandFrame command, EarlierWrites earlier)
    {
        if (
            planner.Suits is not { } suits
            || !planner.TrustsCheck(session)
            || earlier.Affect(planner, command, planner.Harmless)
        )
            return false;
        using Loan loan = session.Borrow();
        return suits(loan.Engine, command);
    }

    private void RunParts(Transaction transaction, ReplyWriter reply)
    {
        for (int from = 0, next; from == 0 || from < transaction.Count; from = Math.Max(next, 1))
        {
            next = from + Gather(transaction, from);
            session.ReadAhead.Run(session.Engine.Engine, session.Database, transaction.Changes.Written);
            Relay.BeginCounting();
            // The first part is needed even if it is empty: it fails when a watched key has changed.
            Reply result = from == 0 || next > from ? transaction.Changes.Execute(session.Engine) : default;
            if (from == 0 && (result.IsNull || result.IsError))
            {
                if (result.IsNull)
                    reply.NullArray();
                else
                    reply.Raw(result.Bytes);
                return;
            }
            if (from == 0)
                reply.Array(transaction.Count);
            if (next > from)
                AddResults(transaction, from, result, reply);
            else if (from < transaction.Count)
                session.RunOwn(transaction.Entry(from), transaction.Command(next++), reply);
        }
    }

    // Takes the commands from a position on that can be in one transaction of the engine. Returns how many they are.
    private int Gather(Transaction transaction, int from)
    {
        transaction.BeginPart(session.IsResp3);
        EarlierWrites? earlier = transaction.HasPlanner && session.Server.Gate.IsAlone ? new() : null;
        for (int at = from; at < transaction.Count; at++)
        {
            CommandEntry entry = transaction.Entry(at);
            CommandFrame command = transaction.Command(at);
            Role role = RoleOf(transaction, at);
            if (role == Role.Own)
                break;
            if (role == Role.Wrong)
                transaction.Planned.Error(transaction.Review(at)!.Error!);
            else if (role == Role.Engine || earlier is null || IsSuited(entry.Planner!, command, earlier))
                AddAsItIs(entry, command, transaction.Changes);
            else if (
                earlier.Affect(entry.Planner!, command, harmless: []) || !TryPlan(entry.Planner!, command, transaction)
            )
                break;
            transaction.EndStep(
                session.Server.Events.Begin(entry.Event, session.Database, command, inTransaction: true)
            );
            earlier?.Add(entry, command);
        }
        return transaction.Steps.Count;
    }

    private void AddAsItIs(CommandEntry entry, CommandFrame command, Changes changes)
    {
        entry.Before?.Invoke(command, changes);
        changes.Add(command);
        if (entry.IsGet)
            session.ReadAhead.Add(changes.Written.Length, command[1].Length);
        if (entry.Counts)
            Counters.AddLook(changes.Begin(4), command);
    }

    private bool TryPlan(Planner planner, CommandFrame command, Transaction transaction)
    {
        using Loan loan = session.Borrow();
        var refusal = new ReplyWriter();
        if (
            !Array.TrueForAll(s_planned, right => SessionState.MayRun(session.Engine.Engine, right))
            || !session.IsAllowed(command, refusal)
            || !loan.HasKeys(planner.Keys(command.ToArrays()), refusal)
        )
            return false;
        planner.Plan(loan.Engine, command, transaction.Changes, transaction.Planned);
        return true;
    }

    private void AddResults(Transaction transaction, int at, Reply result, ReplyWriter reply)
    {
        ReadOnlySpan<byte> rest = result.Elements;
        foreach ((int changes, Range planned, PendingEvent? pending) in transaction.Steps)
        {
            CommandEntry entry = transaction.Entry(at);
            CommandFrame command = transaction.Command(at++);
            Reply first = default,
                last = default;
            for (int i = 0; i < changes && !result.IsError; i++)
            {
                last = Reply.Take(ref rest);
                first = i == 0 ? last : first;
            }
            int before = reply.Written.Length;
            if (result.IsError)
                reply.Raw(result.Bytes);
            else if (transaction.Planned.Written[planned] is { IsEmpty: false } own)
                reply.Raw(own);
            else if (entry.Counts)
                Counters.Answer(first, last, reply);
            else if (entry.After is { } after && session.NeedsOwn(entry, command))
                after(first, reply);
            else
                reply.Raw(first.Bytes);
            session.Signal(entry, command);
            if (entry.Lookup is { } lookup)
                lookups.Count(lookup, command, reply.Written[before..], session.Database);
            if (pending is not { } happened)
                continue;
            ReadOnlySpan<byte> said = reply.Written[before..];
            session.Server.Events.Publish(happened, session.Database, command, Reply.Take(ref said));
        }
    }

    private enum Role
    {
        Engine,
        Wrong,
        Planned,
        Own,
    }
}
