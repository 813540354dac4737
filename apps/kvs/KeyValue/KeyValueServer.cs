using Garnet.server;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.KeyValue.Access;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue;

/// <summary>A server of keys and values that every Redis client can use.</summary>
internal sealed class KeyValueServer : IAsyncDisposable
{
    // For silos that take no writes any more.
    private const int EndPatienceMs = 10_000;

    private readonly DatabaseFolders _folders = new();
    private readonly UseGate _calls = new();
    private readonly IReadOnlyList<int> _found;
    private readonly IGarnetServer[] _listeners;
    private readonly ServerContext _context;
    private readonly GarnetEngine _engine;
    private readonly Housekeeper _housekeeper;

    /// <summary>Makes one; nothing is read or listened to before <see cref="Start"/>.</summary>
    public KeyValueServer(KeyValueServerOptions options, ILoggerFactory loggers)
    {
        Internals.Verify();
        loggers = new EngineLoggers(loggers);
        var devices = new DatabaseDevices(options.Devices, _folders.Root);
        var plan = MemoryPlan.For(options.Memory, options.Devices.Keep(MemoryPlan.For(options.Memory).Pages));
        ILogger ofEngine = loggers.CreateLogger("Garnet");
        GarnetServerOptions engine = EngineOptions.From(options, plan, devices, ofEngine);
        _context = new ServerContext(
            Catalog.Build(options.Devices),
            options.Devices,
            options.Password,
            loggers.CreateLogger("Rum.KeyValue")
        )
        {
            Stop = options.Stop,
            RedisVersion = options.RedisVersion,
        };
        _context.Commits = new Commits(_context.Gate, options.Devices, options.Commit);
        _listeners =
        [
            .. options.Addresses.Select(address => new Listener(
                address,
                _context,
                engine.TlsOptions?.TlsServerOptions,
                ofEngine
            )),
        ];
        _found = devices.Find();
        if (_found.Count > 1)
            _folders.Add(_found, engine);
        using (devices.Creating(0))
            _engine = new GarnetEngine(engine, devices, loggers, _listeners, _context.Gate);
        _context.Engine = _engine;
        _context.Users = new UserList(_engine.Databases.accessControlList, options.AclFile);
        if (_context.Users.HasFile)
            _context.Users.Load(options.Password);
        EngineOptions.ShrinkForMore(engine, options.Memory, plan.Pages);
        var upkeep = new UpkeepPlan(options.Checkpoint, MemoryPlan.AppendedMax(options.Memory), () =>
            _context.Silos is { Room.IsFull: true }
        );
        _context.Housekeeper = _housekeeper = new Housekeeper(_engine.Databases, upkeep, _context.Gate, ofEngine);
    }

    /// <summary>Finds what was stored, then listens. It returns when clients can come.</summary>
    public void Start()
    {
        foreach (int database in _found)
            _engine.Ensure(database);
        // A server that took over says where it is now, and the others of the cluster believe the newer word.
        if (_engine.IsCluster)
            _engine.BumpEpoch();
        _engine.RecoverAndListen(Commits.Aborted, (Action<GarnetDatabase>)Commits.Add + _housekeeper.Add);
        Commits.Start();
        _context.Index = new IndexBuckets(Database);
        _folders.Dispose();
        _housekeeper.Start();
    }

    /// <summary>Database 0.</summary>
    public GarnetDatabase Database => _engine.Databases.GetDatabasesSnapshot()[0];

    /// <inheritdoc cref="GarnetEngine.UnsavedBytes"/>
    public long UnsavedBytes => _engine.UnsavedBytes;

    /// <summary>How many keys database 0 has.</summary>
    public long CountKeys()
    {
        using Call entered = new(_calls);
        return _engine.CountKeys(0);
    }

    /// <summary>One step through the keys of database 0, see <see cref="KeyScan.Step"/>.</summary>
    public long Scan(long cursor, int count, KeyVisitor visitor)
    {
        using Call entered = new(_calls);
        _context.Silos?.WaitUnlessLost();
        return _engine.ScanOf(0).Step(cursor, count, visitor);
    }

    /// <summary>Stores the writes.</summary>
    public Commits Commits => _context.Commits;

    /// <summary>Completes when all that was written so far is stored, or the store is lost.</summary>
    public Task CommitAsync()
    {
        using Call entered = new(_calls);
        return Commits.WaitAsync(Commits.Needed);
    }

    /// <summary>Asks the engine for this process itself, on database 0. The result waits for the commit.</summary>
    public (T Result, long Commit) Run<T>(Func<EngineSession, T> call)
    {
        using Call entered = new(_calls);
        _context.Silos?.WaitUnlessLost();
        EngineSession session = _engine.Borrow(0);
        T result = call(session);
        _engine.Return(session, 0);
        return (result, Commits.HoldsReplies ? Commits.Needed : 0);
    }

    /// <summary>Has a session of <see cref="Run"/> watch a key.</summary>
    public void Watch(EngineSession session, ReadOnlySpan<byte> key) => _engine.Watch(session, 0, key);

    /// <summary>Leaves nothing in memory, for tests.</summary>
    public void EvictAll() => _engine.EvictAll();

    /// <summary>Counters by their names, as a silo has them.</summary>
    public IReadOnlyDictionary<string, long> ReadCounters() => new EngineCounters(_context).Read();

    /// <summary>Lets no more clients in, stores what they wrote, and ends.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_calls.Close())
            return;
        _context.Waiters.Dispose();
        foreach (IGarnetServer listener in _listeners)
            listener.Dispose();
        await _calls.Drained.ConfigureAwait(false);
        await _engine.StopCountingAsync().ConfigureAwait(false);
        await _housekeeper.DisposeAsync().ConfigureAwait(false);
        // The last commit waits for a script that has written, which would otherwise be stored half applied.
        _context.Scripts.Kill();
        await Commits.DisposeAsync().ConfigureAwait(false);
        _context.Dispose();
        await OutwaitWritesAsync().ConfigureAwait(false);
        _engine.Dispose();
    }

    // The engine frees the pages of its logs without a look at writes that still read from them.
    private async Task OutwaitWritesAsync()
    {
        Task stopped = Task.WhenAll(_engine.Databases.GetDatabasesSnapshot().Select(MemoryTrimmer.StopAsync));
        long until = Environment.TickCount64 + EndPatienceMs;
        while (!IsIdle() && Environment.TickCount64 < until)
            await Task.Delay(1).ConfigureAwait(false);

        bool IsIdle() => stopped.IsCompleted && _context.Silos?.OrderOfLogs.IsIdle != false && _engine.IsIdle;
    }

    // Of this process itself: the engine's memory stays until it has returned.
    private readonly ref struct Call
    {
        private readonly UseGate _calls;

        public Call(UseGate calls)
        {
            ObjectDisposedException.ThrowIf(!calls.TryEnter(), typeof(RumKeyValueStore));
            _calls = calls;
        }

        public void Dispose() => _calls.Exit();
    }
}
