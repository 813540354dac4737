using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// CLUSTER MIGRATE, by which another server of the cluster hands keys over. Garnet 2.2.13 logs a collection without its
/// expiry, so that a restart would keep it for good. The expiry is set once more, which logs it.
/// </summary>
internal static class ArrivingKeys
{
    public static void Receive(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        GarnetEngine engine = session.Server.Engine;
        long before = engine.Extent(session.Database).End;
        byte[] answer = session.Engine.Ask(command).Bytes.ToArray();
        List<byte[]> expiring = [];
        engine
            .ScanOf(session.Database)
            .Since(before, (key, collection, expiresTicks) =>
            {
                if (collection is not null && expiresTicks != 0)
                    expiring.Add(key.ToArray());
                return false;
            });
        foreach (byte[] key in expiring)
            while (!TryRepeatExpiry(engine, session.Database, key)) { }
        reply.Raw(answer);
    }

    // False: a client has changed the key meanwhile.
    private static bool TryRepeatExpiry(GarnetEngine engine, int database, byte[] key)
    {
        using var loan = new Loan(engine, database, isAsking: true);
        engine.Watch(loan.Engine, database, key);
        long expiresMs = loan.Engine.Ask("PEXPIRETIME"u8, key).Integer;
        CommandWriter all = loan.Engine.Question(1).Add("MULTI"u8);
        if (expiresMs > 0)
            all.Begin(3).Add("PEXPIREAT"u8).Add(key).Add(expiresMs);
        return loan.Engine.TryExecute(all.Begin(1).Add("EXEC"u8));
    }
}
