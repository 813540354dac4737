using System.Text;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;
using Rum.KeyValue.Access;
using Rum.KeyValue.Blocking;
using Rum.KeyValue.Channels;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Events;
using Rum.KeyValue.Geo;
using Rum.KeyValue.Lookups;
using Rum.KeyValue.Network;
using Rum.KeyValue.Scripts;

namespace Rum.KeyValue.Sessions;

/// <summary>What all connections of a server share.</summary>
internal sealed class ServerContext(CommandTable table, SiloStore? silos, string password, ILogger logger) : IDisposable
{
    private long _httpWarningDueMs;

    /// <summary>The commands.</summary>
    public CommandTable Table => table;

    /// <summary>The files in the silos; null: they are elsewhere.</summary>
    public SiloStore? Silos => silos;

    /// <summary>Whether commands that need room are refused.</summary>
    public bool DeniesWrites => silos is { Room.IsFull: true } || Limit.IsReached;

    /// <summary>The most that may be stored.</summary>
    public DataLimit Limit { get; private set; } = null!;

    /// <summary>The password of the default user; empty: none is asked for.</summary>
    public string Password { get; private set; } = password;

    /// <summary>Where failures are told.</summary>
    public ILogger Logger => logger;

    /// <summary>The engine; there before the first connection.</summary>
    public GarnetEngine Engine
    {
        get;
        set
        {
            field = value;
            Limit = new DataLimit(value.LiveBytes);
            Waiters = new Waiters(value);
            new Relay(Broker).Attach(value.Databases.subscribeBroker);
            Events = new KeyEvents(() => value, Broker, logger);
            Scripts = new ScriptHost(this);
        }
    } = null!;

    /// <summary>The users; set before the first connection.</summary>
    public UserList Users { get; set; } = null!;

    /// <summary>The clients that wait for elements.</summary>
    public Waiters Waiters { get; private set; } = null!;

    /// <summary>The subscribers of channels.</summary>
    public Broker Broker { get; } = new();

    /// <summary>How the store's scores stand for positions.</summary>
    public Grid Grid => silos is { HasRedisPositions: false } ? Grid.PoleToPole : Grid.Redis;

    /// <summary>Notices clients that disconnect while they wait.</summary>
    public HangUpWatch HangUps { get; } = new();

    /// <summary>Counts connections and their bytes.</summary>
    public Traffic Traffic { get; } = new();

    /// <summary>Counts commands.</summary>
    public CommandFigures Commands { get; } = new();

    /// <summary>Counts hits and misses.</summary>
    public LookupFigures Lookups { get; } = new();

    /// <summary>The most clients at once: Redis's default, or as many as the limit on open files leaves.</summary>
    public int ClientsMax { get; } = (int)Math.Clamp(ResourceLimits.ConnectionsLeft, 1, 10_000);

    /// <summary>Runs scripts.</summary>
    public ScriptHost Scripts { get; private set; } = null!;

    /// <summary>Tells subscribers what happens to keys.</summary>
    public KeyEvents Events { get; private set; } = null!;

    /// <summary>Where every call of the engine goes through.</summary>
    public EngineGate Gate { get; } = new();

    /// <summary>Fetches places in database 0's index; there as soon as it was recovered.</summary>
    public IndexBuckets? Index { get; set; }

    /// <summary>Makes checkpoints; there before the first connection.</summary>
    public Housekeeper Housekeeper { get; set; } = null!;

    /// <summary>Stores the writes; there before the first connection.</summary>
    public Commits Commits { get; set; } = null!;

    /// <inheritdoc cref="KeyValueServerOptions.RedisVersion"/>
    public Version? RedisVersion { get; init; }

    /// <inheritdoc cref="Protocol.ReplyWriter.HasLongScores"/>
    public bool HasLongScores => RedisVersion is { Major: < 7 } or { Major: 7, Minor: < 2 };

    /// <summary>Called when a client says SHUTDOWN.</summary>
    public Action Stop { get; init; } = static () => { };

    /// <summary>Changes the password for who comes from now on.</summary>
    public void SetPassword(string password)
    {
        string[] rules = password.Length > 0 ? ["resetpass", $">{password}"] : ["nopass"];
        Users.Set(UserList.Default, rules.Select(Encoding.UTF8.GetBytes));
        // What the servers of a cluster say to each other.
        if (Engine.IsCluster)
        {
            EngineSession session = Engine.Borrow(0);
            session.Ask(
                session
                    .Question(4)
                    .Add("CONFIG"u8)
                    .Add("SET"u8)
                    .Add("cluster-password"u8)
                    .Add(Encoding.UTF8.GetBytes(password))
            );
            Engine.Return(session, 0);
        }
        Password = password;
    }

    /// <summary>Logs that a client sent an HTTP request, at most once a minute.</summary>
    public void WarnOfHttp()
    {
        const int EveryMs = 60_000;
        if (Environment.TickCount64 < _httpWarningDueMs)
            return;
        _httpWarningDueMs = Environment.TickCount64 + EveryMs;
        SessionLog.HttpRequest(logger);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Scripts.Dispose();
        HangUps.Dispose();
        Events.Dispose();
        Limit.Dispose();
        Gate.Dispose();
    }

    /// <summary>Returns when it is sure that no other server has the data.</summary>
    public void WaitForPulse()
    {
        if (silos is { Pulse.IsFresh: false })
            silos.Pulse.Wait();
    }
}
