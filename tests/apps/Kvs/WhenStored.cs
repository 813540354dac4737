using Garnet.server;
using Rum.KeyValue;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>Does something when a checkpoint is stored, before it cuts the append-only log off.</summary>
internal sealed class WhenStored(Action action) : IStateMachineCallback
{
    // The index is saved first, by steps of its own.
    private bool _isOfLog;

    public static void Call(GarnetDatabase database, Action action) =>
        database.StateMachineDriver.UnsafeRegisterCallback(new WhenStored(action));

    /// <summary>Leaves what a kill at that moment does. The server is to end next.</summary>
    public static void Kill(KeyValueServer server, RespConnection client)
    {
        Call(server.Database, static () => throw new InvalidOperationException("killed"));
        Assert.StartsWith("-ERR", client.Ask("SAVE"), StringComparison.Ordinal);
    }

    public void BeforeEnteringState(SystemState next)
    {
        _isOfLog |= next.Phase == Phase.IN_PROGRESS;
        if (_isOfLog && next.Phase == Phase.PERSISTENCE_CALLBACK)
            action();
    }
}
