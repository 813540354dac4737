using Rum.KeyValue;
using Rum.KeyValue.Devices;

namespace Rum.Tests;

/// <summary>Keeps the writes of database 0's append-only log from the silos, as a slow network would.</summary>
internal sealed class HeldCommit : IDisposable
{
    private readonly ManualResetEventSlim _released = new();

    public HeldCommit(KeyValueServer server)
    {
        object pages = Reflected.Field(server.Database.AppendOnlyFile.Log.SingleLog, "allocator");
        var device = (SiloDevice)pages.GetType().BaseType!.GetField("device", Reflected.Members)!.GetValue(pages)!;
        device.BeforeWrite = (_, _, _) => _released.Wait();
    }

    public void Dispose() => _released.Set();
}
