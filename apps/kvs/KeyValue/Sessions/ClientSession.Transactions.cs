using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>MULTI, EXEC, DISCARD.</summary>
internal sealed partial class ClientSession
{
    // The engine keeps watched keys in one manager for each database, and looks only at that of the selected one.
    private readonly List<TransactionManager> _watching = [];

    // When the first watched key expires, which the engine does not take for a change.
    private long _watchExpiresMs = long.MaxValue;

    // Buffers for every transaction of the session.
    private Changes? _changes;
    private ReplyWriter? _planned;

    /// <summary>Whether commands are queued.</summary>
    public bool InTransaction => _transaction is not null;

    /// <summary>Queues commands from now on.</summary>
    public void BeginTransaction() => _transaction = new Transaction(_changes ??= new(), _planned ??= new());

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
        if (Internals.TransactionsOf(Engine.Engine) is var manager && !_watching.Contains(manager))
            _watching.Add(manager);
        if (Server.Engine.ExpiresAt(Database, key) is > 0 and long expiresMs)
            _watchExpiresMs = Math.Min(_watchExpiresMs, expiresMs);
    }

    /// <summary>Forgets the watched keys.</summary>
    public Reply Unwatch()
    {
        ForgetWatches();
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
        // A transaction cannot lock the keys of another database.
        bool watchesOthers = _watching.Count > (_watching.Contains(Internals.TransactionsOf(Engine.Engine)) ? 1 : 0);
        using EngineGate.Alone alone = watchesOthers ? Server.Gate.EnterAlone() : default;
        if (
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() >= _watchExpiresMs
            || (watchesOthers && !_watching.TrueForAll(Internals.HasSameVersions))
        )
        {
            DropTransaction();
            reply.NullArray();
            return;
        }
        _transaction = null;
        new TransactionRunner(this, _lookups).Execute(transaction, reply);
        ForgetWatches();
    }

    private void ForgetWatches()
    {
        _watchExpiresMs = long.MaxValue;
        _watching.ForEach(Internals.Unwatch);
        _watching.Clear();
    }
}
