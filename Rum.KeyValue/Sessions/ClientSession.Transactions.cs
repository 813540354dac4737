using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>MULTI, EXEC, DISCARD.</summary>
internal sealed partial class ClientSession
{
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
        new TransactionRunner(this, _lookups).Execute(transaction, reply);
    }
}
