using Garnet.server;
using Rum.KeyValue.Sessions;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// WATCH. The engine's also resets a mark in the key's record, by which changes in place are seen; Garnet 2.2.13 takes
/// an address of the read cache for one of the log there, and writes to wherever that leads. So it gets only keys that
/// can be changed in place. All others get a new record when they change, which is seen without the mark.
/// </summary>
internal static unsafe class Watches
{
    /// <summary>Has a session watch a key of its database.</summary>
    public static void Add(EngineSession session, GarnetDatabase database, ReadOnlySpan<byte> key)
    {
        // First: a record that comes after the look below is then a change.
        fixed (byte* at = key)
            Internals.Watch(session.Engine, PinnedSpanByte.FromPinnedPointer(at, key.Length));
        long address = Internals.AddressOf(database, SpanByteComparer.StaticGetHashCode64(key));
        if (address != 0 && address >= database.Store.Log.ReadOnlyAddress)
            session.Ask(session.Question(2).Add("WATCH"u8).Add(key));
    }

    /// <summary>Fails the next transaction of every session that watches a key of a database.</summary>
    public static void ChangeAll(GarnetDatabase database)
    {
        // The engine keeps so many versions, by the low bits of a key's hash.
        const int Versions = 1 << 16;
        for (int hash = 0; hash < Versions; hash++)
            Internals.IncrementVersion(database.VersionMap, hash);
    }
}
