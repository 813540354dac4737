using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>MULTI, EXEC, DISCARD.</summary>
internal sealed partial class ClientSession
{
    // When the first watched key expires, which the engine does not take for a change.
    private long _watchExpiresMs = long.MaxValue;

    /// <summary>Whether commands are queued.</summary>
    public bool InTransaction => _transaction is not null;

    /// <summary>Queues commands from now on.</summary>
    public void BeginTransaction() => _transaction = new Transaction();

    /// <summary>Forgets them, and the keys that are watched.</summary>
    public void DropTransaction()
    {
        _transaction = null;
        Unwatch();
    }

    /// <summary>Makes the next transaction fail if a key changes or expires.</summary>
    public void Watch(byte[] key)
    {
        Server.Engine.Watch(Engine, Database, key);
        if (Server.Engine.ExpiresAt(Database, key) is > 0 and long expiresMs)
            _watchExpiresMs = Math.Min(_watchExpiresMs, expiresMs);
    }

    /// <summary>Forgets the watched keys.</summary>
    public Reply Unwatch()
    {
        _watchExpiresMs = long.MaxValue;
        return Engine.Ask(Engine.Question(1).Add("UNWATCH"u8));
    }

    /// <summary>Carries them out and replies with an array, or with null when a watched key has changed.</summary>
    public void RunTransaction(ReplyWriter reply)
    {
        Transaction transaction = _transaction!;
        if (transaction.IsSpoiled)
        {
            DropTransaction();
            reply.Error("EXECABORT Transaction discarded because of previous errors.");
            return;
        }
        if (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() >= _watchExpiresMs)
        {
            DropTransaction();
            reply.NullArray();
            return;
        }
        (_transaction, _watchExpiresMs) = (null, long.MaxValue);
        if (Enumerable.Range(0, transaction.Count).All(at => IsEngines(transaction, at)))
        {
            Run(transaction, reply);
            return;
        }

        // The engine can't have commands of this server within its transaction, so it gets what stands between them.
        // Nobody sees those parts alone, but a crash may leave them.
        using (Server.Gate.EnterAlone())
            Run(transaction, reply);
    }

    private void Run(Transaction transaction, ReplyWriter reply)
    {
        int next = RunTogether(transaction, 0, out ReadOnlySpan<byte> replies);
        Reply result = Reply.Take(ref replies);
        if (result.IsNull || result.IsError)
        {
            if (result.IsNull)
                reply.NullArray();
            else
                reply.Raw(result.Bytes);
            return;
        }
        reply.Array(transaction.Count);
        AddResults(transaction, 0, next, result, reply);
        while (next < transaction.Count)
        {
            int from = next;
            if (IsEngines(transaction, from))
            {
                next = RunTogether(transaction, from, out replies);
                AddResults(transaction, from, next, Reply.Take(ref replies), reply);
            }
            else
            {
                RunOwn(transaction.Entry(from), transaction.Command(from), reply);
                next++;
            }
        }
    }

    // The user or its patterns may have changed since a command was queued; RunOwn then refuses it.
    private bool IsEngines(Transaction transaction, int at) =>
        (transaction.Entry(at).Before is not null || !NeedsOwn(transaction.Entry(at), transaction.Command(at)))
        && RefusalOf(transaction.Entry(at), transaction.Command(at)) is null;

    // Runs the engine's own commands from a place on, maybe none, as one transaction: its last reply is left, and the
    // place of the next command that isn't the engine's.
    private int RunTogether(Transaction transaction, int from, out ReadOnlySpan<byte> last)
    {
        CommandWriter all = Engine.Question(1).Add("MULTI"u8);
        int at = from,
            queued = 1;
        for (; at < transaction.Count && IsEngines(transaction, at); at++, queued++)
        {
            if (transaction.Entry(at).Before is { } before)
            {
                before(transaction.Command(at), all);
                queued++;
            }
            all.Append(transaction.Command(at).Bytes);
        }
        all.Begin(1).Add("EXEC"u8);
        last = Engine.AskAll(all.Written);
        for (int i = 0; i < queued; i++)
            Reply.Take(ref last);
        return at;
    }

    private void AddResults(Transaction transaction, int from, int until, Reply result, ReplyWriter reply)
    {
        ReadOnlySpan<byte> rest = result.Elements;
        for (int i = from; i < until; i++)
        {
            Reply one = Reply.Take(ref rest);
            if (transaction.Entry(i).Before is not null)
                Reply.Take(ref rest);
            reply.Raw(one.Bytes);
            if (transaction.Entry(i).Event is { } happened && Server.Events.IsOn)
                Server.Events.Publish(happened, Database, transaction.Command(i), one);
        }
    }
}
