using System.Runtime.CompilerServices;
using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Each checkpoint begins a version, and a start repeats the writes of versions after that of its checkpoint. Garnet
/// 2.2.13 then counts on from there, though one that a kill cut off had begun a later version: writes of that would be
/// in the next checkpoint, and be repeated as well.
/// </summary>
internal static unsafe class StoreVersion
{
    // In the header of an entry of the append-only log.
    private const int VersionAt = 4;

    /// <summary>After a database is recovered: goes on with the latest version that its writes have.</summary>
    public static void CatchUp(GarnetDatabase database, EngineGate gate)
    {
        var log = database.AppendOnlyFile.Log;
        long latest = 0;
        using (var entries = log.Scan(0, log.BeginAddress[0], log.TailAddress[0]))
        {
            while (entries.UnsafeGetNext(out byte* entry, out _, out _, out _))
            {
                latest = Math.Max(latest, Unsafe.ReadUnaligned<long>(entry + VersionAt));
                entries.UnsafeRelease();
            }
        }
        // Clients are let in by now.
        using (gate.EnterAlone())
            database.Store.SetVersion(Math.Max(latest, database.Store.CurrentVersion));
    }
}
