using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>
/// A session in RESP2 that may do everything, for one command of a client: the client's own would need the rights to
/// the commands that make it up, and would forget its watched keys in a transaction.
/// </summary>
internal readonly ref struct Loan
{
    private readonly GarnetEngine _owner;
    private readonly int _database;

    /// <summary>Takes one; with <paramref name="isAsking"/> it may use the keys of a slot that is imported.</summary>
    public Loan(GarnetEngine owner, int database, bool isAsking)
    {
        (_owner, _database, Engine) = (owner, database, owner.Borrow(database));
        if (!isAsking)
            SessionState.SetAsking(Engine.Engine, 0);
    }

    public EngineSession Engine { get; }

    /// <summary>Whether keys are this server's, and of one slot; if not, the reply says why.</summary>
    public bool HasKeys(ReadOnlySpan<byte[]> keys, ReplyWriter reply)
    {
        if (!_owner.IsCluster || keys.IsEmpty)
            return true;
        CommandWriter question = Engine.Question(1 + keys.Length).Add("EXISTS"u8);
        foreach (byte[] key in keys)
            question.Add(key);
        Reply found = Engine.Ask(question);
        if (found.IsError)
            reply.Raw(found.Bytes);
        return !found.IsError;
    }

    public void Dispose() => _owner.Return(Engine, _database);
}
