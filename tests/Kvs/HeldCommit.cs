using Garnet.server;
using Rum.KeyValue;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>Keeps the writes of database 0's append-only log from the silos, as a slow network would.</summary>
internal sealed class HeldCommit : IDisposable
{
    private readonly ManualResetEventSlim _released = new();

    public HeldCommit(KeyValueServer server)
    {
        GarnetDatabase database = server.Database;
        TsavoriteLog log = database.AppendOnlyFile.Log.SingleLog;
        object pages = typeof(TsavoriteLog).GetField("allocator", Reflected.Members)!.GetValue(log)!;
        var device = (SiloDevice)pages.GetType().BaseType!.GetField("device", Reflected.Members)!.GetValue(pages)!;
        device.BeforeWrite = (_, _, _) => _released.Wait();
    }

    public void Dispose() => _released.Set();
}
