using System.Reflection;
using System.Runtime.CompilerServices;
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
    private const string Session = "Garnet.server.RespServerSession, Garnet.server",
        Keys = "Garnet.server.WatchedKeysContainer, Garnet.server";

    // An accessor can't return a field of a type that isn't public.
    private static readonly FieldInfo s_keys = typeof(TransactionManager).GetField(
        "watchContainer",
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;

    /// <summary>Has a session watch a key of its database.</summary>
    public static void Add(EngineSession session, GarnetDatabase database, ReadOnlySpan<byte> key)
    {
        // First: a record that comes after the look below is then a change.
        fixed (byte* at = key)
            AddWatch(
                s_keys.GetValue(TransactionsOf(session.Engine))!,
                PinnedSpanByte.FromPinnedPointer(at, key.Length)
            );
        HashEntryInfo entry = EntryFor(SpanByteComparer.StaticGetHashCode64(key));
        if (
            FindTag(database.Store, ref entry)
            && !IsReadCache(ref entry)
            && AddressOf(ref entry) >= database.Store.Log.ReadOnlyAddress
        )
            session.Ask(session.Question(2).Add("WATCH"u8).Add(key));
    }

    /// <summary>Fails the next transaction of every session that watches a key of a database.</summary>
    public static void ChangeAll(GarnetDatabase database)
    {
        // The engine keeps so many versions, by the low bits of a key's hash.
        const int Versions = 1 << 16;
        for (int hash = 0; hash < Versions; hash++)
            IncrementVersion(database.VersionMap, hash);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void IncrementVersion(WatchVersionMap versions, long keyHash);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "txnManager")]
    private static extern ref TransactionManager TransactionsOf([UnsafeAccessorType(Session)] object session);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void AddWatch([UnsafeAccessorType(Keys)] object keys, PinnedSpanByte key);

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern HashEntryInfo EntryFor(long hash);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool FindTag(TsavoriteBase store, ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsReadCache")]
    private static extern bool IsReadCache(ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Address")]
    private static extern long AddressOf(ref HashEntryInfo entry);
}
