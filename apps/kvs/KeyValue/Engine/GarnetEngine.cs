using System.Collections.Concurrent;
using System.Net;
using Garnet;
using Garnet.networking;
using Garnet.server;
using Microsoft.Extensions.Logging;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Engine;

/// <summary>Garnet's server with its databases.</summary>
internal sealed class GarnetEngine : GarnetServer
{
    private readonly DatabaseDevices _devices;
    private readonly GarnetServerOptions _options;
    private readonly GarnetProvider _sessions;
    private readonly EngineGate _gate;
    private readonly ILogger _logger,
        _ownLogger;
    private readonly Lock _creation = new();
    private readonly ConcurrentDictionary<
        int,
        (KeyScan Scan, KeyCensus Census, FlushLocks Locks, Watches Watches)
    > _parts = [];
    private readonly ConcurrentDictionary<int, ConcurrentBag<EngineSession>> _idle = [];

    // Null until the databases that were found are recovered.
    private Action<GarnetDatabase>? _adopted;

    public GarnetEngine(
        GarnetServerOptions options,
        DatabaseDevices devices,
        ILoggerFactory loggers,
        IGarnetServer[] listeners,
        EngineGate gate
    )
        : base(options, loggers, listeners)
    {
        _devices = devices;
        _options = options;
        _gate = gate;
        _logger = loggers.CreateLogger("Garnet");
        _ownLogger = loggers.CreateLogger("Rum.KeyValue");
        _sessions = new GarnetProvider(storeWrapper, storeWrapper.subscribeBroker);
        Register.NewTransactionProc(
            FlushProcedure.Name,
            () => new FlushProcedure(this),
            new RespCommandsInfo { Name = FlushProcedure.Name, Arity = -2 }
        );
        StreamFunctions.Register(Register);
        AddedCommands.Register(Register);
    }

    /// <summary>What it holds.</summary>
    public StoreWrapper Databases => storeWrapper;

    /// <summary>How many databases clients can select.</summary>
    public int DatabasesMax => _options.MaxDatabases;

    /// <summary>
    /// Creates a database that isn't there. Nobody else may: only here its files get names of their own.
    /// </summary>
    public void Ensure(int database)
    {
        lock (_creation)
        {
            if (database == 0 || storeWrapper.GetDatabasesSnapshot().Any(one => one.Id == database))
                return;
            WatchVersionMap versions = storeWrapper.DefaultDatabase.VersionMap;
            using (_devices.Creating(database))
            {
                bool isMade = storeWrapper.TryGetOrAddDatabase(database, out GarnetDatabase made, out _);
                // With the second database Garnet 2.2.13 gives the first new versions: WATCH would then miss what the
                // sessions from before write, and they what later ones write.
                Internals.VersionsOf(storeWrapper.DefaultDatabase) = versions;
                if (isMade && _adopted is not null)
                    Adopt(made);
            }
        }
    }

    /// <summary>Opens the engine's part of a session, which takes its versions of watched keys then.</summary>
    public IMessageConsumer Open(Func<IMessageConsumer> open)
    {
        lock (_creation)
            return open();
    }

    /// <summary>
    /// Recovers the databases, then listens. <paramref name="adopted"/> is told of each, now or later, before anything
    /// is written to it or read from it.
    /// </summary>
    public void RecoverAndListen(AbortedWrites aborted, Action<GarnetDatabase> adopted)
    {
        ColdStart[] starts = [.. storeWrapper.GetDatabasesSnapshot().Select(static one => new ColdStart(one))];
        _devices.BeforeReplay = () =>
        {
            (_adopted, _devices.BeforeReplay) = (adopted, null);
            foreach (ColdStart start in starts)
                start.Finish();
            foreach (GarnetDatabase database in storeWrapper.GetDatabasesSnapshot())
                Adopt(database);
        };
        if (!IsCluster)
            Recovery.RunAsync(storeWrapper, aborted, _logger).GetAwaiter().GetResult();
        _options.Recover = IsCluster;
        Start();
        _options.Recover = true;
        if (_devices.BeforeReplay is not null)
            throw new InvalidOperationException("The engine started without replaying its append-only log.");
        foreach (GarnetDatabase database in storeWrapper.GetDatabasesSnapshot())
            StoreVersion.CatchUp(database, _gate);
    }

    /// <summary>Opens the engine's part of a session that may do everything, or what is named.</summary>
    public IMessageConsumer OpenOwn(INetworkSender sender, params RespAclCategories[] rights) =>
        Open(() => Users.OpenOwn(() => _sessions.GetSession(WireFormat.ASCII, sender), rights));

    /// <summary>Opens such a session on a database.</summary>
    public EngineSession OpenOwn(int database, params RespAclCategories[] rights)
    {
        var sender = new ReplySender(new NoNetwork());
        var session = new EngineSession(sender, OpenOwn(sender, rights), _gate);
        if (database == 0)
            return session;
        Ensure(database);
        Reply selected = session.Ask(session.Question(2).Add("SELECT"u8).Add(database));
        return selected.IsOk ? session : throw new InvalidOperationException(selected.ToString());
    }

    /// <summary>The port of its first address, or 0.</summary>
    public int Port => _options.EndPoints is [IPEndPoint first, ..] ? first.Port : 0;

    /// <summary>How many clients are connected.</summary>
    public long Clients => storeWrapper.Servers.OfType<GarnetServerBase>().Sum(static one => one.get_conn_active());

    /// <summary>Bytes of this machine's memory that hold keys, values and the index.</summary>
    public long UsedMemory =>
        storeWrapper
            .GetDatabasesSnapshot()
            .Sum(static one =>
                one.Store.Log.MemorySizeBytes
                + one.Store.Log.HeapSizeBytes
                + one.Store.ReadCache.MemorySizeBytes
                + one.Store.ReadCache.HeapSizeBytes
                + one.Store.IndexTotalSizeBytes
            );

    /// <summary>Bytes of keys and values, wherever they are, with what was overwritten and isn't cleaned yet.</summary>
    public long StoredBytes =>
        storeWrapper.GetDatabasesSnapshot().Sum(static one => one.Store.Log.TailAddress - one.Store.Log.BeginAddress);

    /// <summary>The most that checkpoints would write now: the indexes, and records that are in no silo yet.</summary>
    public long UnsavedBytes =>
        storeWrapper
            .GetDatabasesSnapshot()
            .Sum(static one =>
                one.Store.IndexTotalSizeBytes
                + (one.Store.Log.TailAddress - one.Store.Log.FlushedUntilAddress)
                // The engine does not count saved and unsaved objects separately.
                + one.Store.Log.HeapSizeBytes
            );

    /// <summary>Whether some keys of a database can't be changed in place: they are in the silos, or going.</summary>
    public bool HasColdKeys(int database) =>
        storeWrapper.TryGetDatabase(database, out GarnetDatabase found)
        && found.Store.Log.ReadOnlyAddress > found.Store.Log.BeginAddress;

    /// <summary>A database if some of its keys may be in the silos only; otherwise null.</summary>
    public GarnetDatabase? DatabaseWithEvictedKeys(int database) =>
        storeWrapper.TryGetDatabase(database, out GarnetDatabase found)
        && found.Store.Log.HeadAddress > found.Store.Log.BeginAddress
            ? found
            : null;

    /// <summary>Leaves nothing of the databases in memory.</summary>
    public void EvictAll()
    {
        foreach (GarnetDatabase database in storeWrapper.GetDatabasesSnapshot())
        {
            database.Store.Log.FlushAndEvict(true);
            EvictReadCache(database);
        }
    }

    /// <summary>
    /// Forgets what was read from the silos. Twice: a read that was under way may have put its value there meanwhile.
    /// </summary>
    public static void EvictReadCache(GarnetDatabase database)
    {
        database.Store.ReadCache.FlushAndEvict(true);
        database.Store.ReadCache.FlushAndEvict(true);
    }

    /// <summary>Has a session watch a key; never by the engine's WATCH (<see cref="Watches"/>).</summary>
    public void Watch(EngineSession session, int database, ReadOnlySpan<byte> key) =>
        _parts[database].Watches.Add(Internals.TransactionsOf(session.Engine), key);

    /// <summary>Whether there is such a key.</summary>
    public bool HasKey(int database, byte[] key) => Ask(database, "EXISTS"u8, key) > 0;

    /// <summary>When a key expires, in milliseconds since 1970; negative: never, or there is none.</summary>
    public long ExpiresAt(int database, byte[] key) => Ask(database, "PEXPIRETIME"u8, key);

    /// <summary>The replies to commands that only read.</summary>
    public byte[] AskAll(int database, ReadOnlySpan<byte> commands)
    {
        EngineSession session = Borrow(database);
        byte[] replies = session.AskAll(commands).ToArray();
        Return(session, database);
        return replies;
    }

    /// <summary>
    /// Takes a session that may do everything, on a database, for a moment. It also reaches the keys of a slot that is
    /// being imported: the caller has checked that its client may.
    /// </summary>
    public EngineSession Borrow(int database)
    {
        if (!_idle.GetOrAdd(database, static _ => []).TryTake(out EngineSession? session))
            session = OpenOwn(database);
        SessionState.SetAsking(session.Engine, byte.MaxValue);
        return session;
    }

    /// <summary>Gives it back, without keys that are watched or a transaction that is open.</summary>
    public void Return(EngineSession session, int database) => _idle[database].Add(session);

    /// <summary>What goes through the keys of a database that is there.</summary>
    public KeyScan ScanOf(int database) => _parts[database].Scan;

    /// <summary>How many keys a database has.</summary>
    public long CountKeys(int database) => _parts.TryGetValue(database, out var parts) ? parts.Census.Count().Keys : 0;

    /// <summary>What counts the keys of each database, in order.</summary>
    public IEnumerable<(int Database, KeyCensus Census)> Censuses =>
        from one in _parts
        orderby one.Key
        select (one.Key, one.Value.Census);

    /// <summary>Bytes of the keys that exist, with their values. Null: they are being counted.</summary>
    public long? LiveBytes() => Censuses.Aggregate((long?)0, static (sum, one) => sum + one.Census.Recent()?.Bytes);

    /// <summary>Whether no eviction is under way that needs the engine's memory.</summary>
    public bool IsIdle => _parts.Values.All(static parts => parts.Locks.IsIdle);

    /// <summary>Ends the counts in the background, when nobody asks for any more.</summary>
    public Task StopCountingAsync() => Task.WhenAll(Censuses.Select(static one => one.Census.StopAsync()));

    /// <summary>Where the log of a database begins and ends.</summary>
    public (long Begin, long End) Extent(int database) =>
        storeWrapper.TryGetDatabase(database, out GarnetDatabase found)
            ? (found.Store.Log.BeginAddress, found.Store.Log.TailAddress)
            : (0, 0);

    /// <summary>Deletes all keys of a database, for good when it returns as far as writes are.</summary>
    public void Flush(int database)
    {
        using EngineSession session = OpenOwn(database);
        storeWrapper.TryGetDatabase(database, out GarnetDatabase flushed);
        // Where a checkpoint begins just now, the flush may be taken for one that it holds.
        long version;
        do FlushOnce(session, database, version = flushed.Store.CurrentVersion);
        while (version != flushed.Store.CurrentVersion);
        _parts[database].Census.Flushed();
        _parts[database].Watches.ChangeAll();
    }

    /// <summary>Whether it has only a part of the keys.</summary>
    public bool IsCluster => _options.EnableCluster;

    /// <summary>Makes what this server says of itself newer than what the other servers of its cluster know.</summary>
    public void BumpEpoch()
    {
        using EngineSession session = OpenOwn(0);
        Reply bumped = session.Ask(session.Question(2).Add("CLUSTER"u8).Add("BUMPEPOCH"u8));
        if (bumped.IsError)
            throw new InvalidOperationException(bumped.ToString());
    }

    // So many names that each of the 16,384 slots is almost surely among theirs.
    private const int SlotsMany = 1 << 18;

    private void FlushOnce(EngineSession session, int database, long version)
    {
        // In a cluster some name is this server's, unless it has no keys at all.
        for (int key = 0; key < (IsCluster ? SlotsMany : 1); key++)
        {
            Reply reply = session.Ask(session.Question(4).Add("RUM.FLUSH"u8).Add(database).Add(version).Add(key));
            if (!reply.IsError)
                return;
            if (!IsCluster)
                throw new InvalidOperationException(reply.ToString());
        }
    }

    private void Adopt(GarnetDatabase database)
    {
        // A transaction that a kill has cut off stays open in the append-only log, under its session's number. A later
        // session of that number would have its writes taken for more of it, or the log refused at the next start.
        Internals.SetLastSession(database, Random.Shared.Next(1 << 30));
        ObjectSegments.Join(database);
        Internals.DeviceOf(database).LogEnd = database.Store.Log.FlushedUntilAddress;
        var locks = FlushLocks.Watch(database, _ownLogger);
        LogBegin.Watch(database, locks);
        MemoryTrimmer.TakeOver(database, _logger);
        _parts[database.Id] = (
            new KeyScan(database, _gate),
            new KeyCensus(database, _ownLogger),
            locks,
            new(database, _gate)
        );
        _adopted!(database);
    }

    private long Ask(int database, ReadOnlySpan<byte> command, byte[] key)
    {
        EngineSession session = Borrow(database);
        long answer = session.Ask(session.Question(2).Add(command).Add(key)).Integer;
        Return(session, database);
        return answer;
    }
}
