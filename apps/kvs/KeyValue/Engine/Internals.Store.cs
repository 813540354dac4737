using System.Reflection;
using System.Runtime.CompilerServices;
using Garnet.server;
using Garnet.server.ACL;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>A database's index, checkpoints and watched keys, and the server's users.</summary>
internal static unsafe partial class Internals
{
    private const string WatchedKeys = "Garnet.server.WatchedKeysContainer, Garnet.server";

    /// <summary>Where the buckets of the index are, and their number less one.</summary>
    public static (nint Buckets, long Mask) IndexOf(GarnetDatabase database)
    {
        object table = ((Array)Store.Tables.GetValue(database.Store)!).GetValue(0)!;
        return ((nint)Pointer.Unbox(Store.Buckets.GetValue(table)!), (long)Store.Mask.GetValue(table)!);
    }

    /// <summary>The address in the log at which the index has a key's hash; 0: nowhere, or in the read cache.</summary>
    public static long AddressOf(GarnetDatabase database, long hash)
    {
        HashEntryInfo entry = EntryFor(hash);
        return FindTag(database.Store, ref entry) && !IsReadCache(ref entry) ? AddressThen(ref entry) : 0;
    }

    /// <summary>The same, but it may be an address in the read cache.</summary>
    public static long ChainOf(GarnetDatabase database, long hash)
    {
        HashEntryInfo entry = EntryFor(hash);
        return FindTag(database.Store, ref entry) ? AddressThen(ref entry) : 0;
    }

    /// <summary>What reads for an engine's session, in its selected database and outside of transactions.</summary>
    public static IGarnetAdvancedApi ReaderOf(object session) => (IGarnetAdvancedApi)Store.Api.GetValue(session)!;

    /// <summary>During recovery: has the index name a record, unless it has a later one for the key's hash.</summary>
    public static void Enter(GarnetDatabase database, long hash, long address)
    {
        HashEntryInfo entry = EntryFor(hash);
        FindOrCreateTag(database.Store, ref entry, database.Store.Log.BeginAddress);
        if (AddressThen(ref entry) < address && !TryCAS(ref entry, address))
            throw new InvalidOperationException("The index changed while it was recovered.");
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "flags")]
    public static extern ref RespInputFlags FlagsOf(ref RespInputHeader header);

    /// <summary>The versions of a database's watched keys.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<VersionMap>k__BackingField")]
    public static extern ref WatchVersionMap VersionsOf(GarnetDatabase database);

    /// <summary>Takes the read cache's records before an address out of the chain of a key's hash.</summary>
    public static void EvictChain(GarnetDatabase database, long hash, long until)
    {
        HashEntryInfo entry = EntryFor(hash);
        if (FindTag(database.Store, ref entry))
            Operation<EngineFunctions, EngineAllocator>.ReadCacheEvictChain(database.Store, until, ref entry);
    }

    /// <summary>Whether the index still says what it said when an operation looked its key up.</summary>
    public static bool IsCurrent<TFunctions, TAllocator>(ref OperationStackContext<TFunctions, TAllocator> operation)
        where TFunctions : IStoreFunctions
        where TAllocator : IAllocator<TFunctions>
    {
        ref HashEntryInfo entry = ref Operation<TFunctions, TAllocator>.EntryOf(ref operation);
        return AddressThen(ref entry) == AddressNow(ref entry);
    }

    /// <summary>Sets the number of a database's last session.</summary>
    public static void SetLastSession(GarnetDatabase database, int number) =>
        Store.LastSession.SetValue(database.Store, number);

    /// <summary>Within a step of a checkpoint: the next one waits for a task, too.</summary>
    public static void Await(StateMachineDriver steps, Task task) =>
        Store.Await.Invoke(steps, [task, Store.FlushTask.GetValue(null)]);

    /// <summary>While the index is being saved: from which address on a start adds records to it.</summary>
    public static void SetIndexStart(GarnetDatabase database, long address) =>
        SetWithin(database.Store, [Store.IndexCheckpoint, Store.IndexInfo, Store.IndexStart], address);

    /// <summary>What manages a server's databases.</summary>
    public static IDatabaseManager ManagerOf(StoreWrapper databases) =>
        (IDatabaseManager)Store.Manager.GetValue(databases)!;

    /// <summary>Has a session watch the version of a key.</summary>
    public static void Watch(TransactionManager manager, PinnedSpanByte key) =>
        AddWatch(Store.Watched.GetValue(manager)!, key);

    public static bool HasSameVersions(TransactionManager manager) =>
        ValidateWatchVersion(Store.Watched.GetValue(manager)!);

    public static void Unwatch(TransactionManager manager) => Reset(Store.Watched.GetValue(manager)!);

    /// <summary>Clears a record's modified mark. False: the record is closed, and no longer changes.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "TryResetModifiedAtomic")]
    public static extern bool ClearMark(ref RecordInfo record);

    /// <summary>Changes the version of the watched keys with a hash.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void IncrementVersion(WatchVersionMap versions, long keyHash);

    /// <summary>Applies a rule of ACL SETUSER; the parser is null.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod, Name = "ApplyACLOpToUser")]
    public static extern void ApplyRule(
        [UnsafeAccessorType("Garnet.server.ACL.ACLParser, Garnet.server")] object? parser,
        ref User user,
        string rule
    );

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "txnManager")]
    public static extern ref TransactionManager TransactionsOf(
        [UnsafeAccessorType("Garnet.server.RespServerSession, Garnet.server")] object session
    );

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void AddWatch([UnsafeAccessorType(WatchedKeys)] object keys, PinnedSpanByte key);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool ValidateWatchVersion([UnsafeAccessorType(WatchedKeys)] object keys);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void Reset([UnsafeAccessorType(WatchedKeys)] object keys);

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern HashEntryInfo EntryFor(long hash);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool FindTag(TsavoriteBase store, ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void FindOrCreateTag(TsavoriteBase store, ref HashEntryInfo entry, long beginAddress);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool TryCAS(ref HashEntryInfo entry, long address);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsReadCache")]
    private static extern bool IsReadCache(ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Address")]
    private static extern long AddressThen(ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CurrentAddress")]
    private static extern long AddressNow(ref HashEntryInfo entry);

    private static class Store
    {
        internal static readonly FieldInfo Tables = FieldOf(typeof(TsavoriteBase), "state"),
            Mask = FieldOf(TypeOf("InternalHashTable"), "size_mask", typeof(long)),
            Buckets = FieldOf(TypeOf("InternalHashTable"), "tableAligned"),
            LastSession = FieldOf(typeof(EngineStore), "maxSessionID", typeof(int)),
            IndexCheckpoint = FieldOf(typeof(EngineStore), "_indexCheckpoint"),
            IndexInfo = FieldOf(IndexCheckpoint.FieldType, "info"),
            IndexStart = FieldOf(IndexInfo.FieldType, "startLogicalAddress", typeof(long)),
            Manager = FieldOf(typeof(StoreWrapper), "databaseManager", typeof(IDatabaseManager)),
            Watched = FieldOf(typeof(TransactionManager), "watchContainer"),
            Api = FieldOf(
                typeof(StoreWrapper).Assembly.GetType("Garnet.server.RespServerSession", throwOnError: true)!,
                "basicGarnetApi"
            ),
            FlushTask =
                TypeOf("StateMachineTaskType").GetField("FoldOverSMTaskHybridLogFlushed")
                ?? throw new MissingFieldException("StateMachineTaskType", "FoldOverSMTaskHybridLogFlushed");

        internal static readonly MethodInfo Await = MethodOf(typeof(StateMachineDriver), "AddToWaitingList", 2);
    }

    private static class Operation<TFunctions, TAllocator>
        where TFunctions : IStoreFunctions
        where TAllocator : IAllocator<TFunctions>
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "hei")]
        public static extern ref HashEntryInfo EntryOf(ref OperationStackContext<TFunctions, TAllocator> operation);

        [UnsafeAccessor(UnsafeAccessorKind.Method)]
        public static extern void ReadCacheEvictChain(
            TsavoriteKV<TFunctions, TAllocator> store,
            long until,
            ref HashEntryInfo entry
        );
    }
}
