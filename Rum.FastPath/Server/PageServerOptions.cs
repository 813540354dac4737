using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>Limits of a <see cref="PageServer"/>.</summary>
internal sealed record PageServerOptions
{
    /// <summary>
    /// Pages that all clients together may have outstanding; shared out among those that were active lately.
    /// </summary>
    public int CreditsTotal { get; init; } = 2048;

    /// <summary>
    /// The most that one client gets: no more than a shared-memory ring holds, so that its answers always find room.
    /// A client on a long network path may ask for more.
    /// </summary>
    public int CreditsMax { get; init; } = 128;

    /// <summary>The least that one client gets.</summary>
    public int CreditsMin { get; init; } = 16;

    /// <summary>Operations and control answers that may wait for the data thread.</summary>
    public int QueueMax { get; init; } = 4096;

    /// <summary>
    /// After this time without a missing fragment, a half-received message is forgotten. Nanoseconds.
    /// </summary>
    public long AssemblyAgeNsMax { get; init; } = 2_000_000_000;

    /// <summary>
    /// The way to another silo over the first driver, for learning from it; null: there is none. Called by whoever sets
    /// a view.
    /// </summary>
    public Func<Core.Council.Member, Drivers.PeerAddress?> PeerOf { get; init; } = static _ => null;

    /// <summary>A faster route to another silo, for copying its pages; null: there is none.</summary>
    internal Func<Core.Council.Member, BypassRoute?>? BypassTo { get; init; }

    /// <summary>
    /// What this silo had before and may take for learned where the lead has the same; null: nothing.
    /// </summary>
    public IOldPages? OldPages { get; init; }

    /// <summary>
    /// Pages that are passed on per millisecond at most, for clients that can't reach their silo; 0: none.
    /// </summary>
    public int RelayedPagesPerMs { get; init; } = 64;

    /// <summary>What of frames that aren't sealed: silos say it to whoever asks who they are.</summary>
    public Keys.SealRule Security { get; init; }

    /// <summary>
    /// Called, on the data thread, when a shard was learned: see <see cref="PageServer.Learned"/>. Must be quick.
    /// </summary>
    public Action? ShardLearned { get; init; }

    /// <summary>
    /// Called, on the data thread, when a request shows that there is a newer view; at most once in 20 ms. Must be
    /// quick.
    /// </summary>
    public Action? ViewIsBehind { get; init; }

    /// <summary>The driver among the server's that also carries the frames of local programs, or null.</summary>
    internal Drivers.IForwarder? Forwarder { get; init; }

    /// <summary>The queues between its engines, which it takes over; null: it makes them if it has several.</summary>
    internal Drivers.Engines.EngineLinks? Links { get; init; }

    /// <summary>The drivers of each engine but the first.</summary>
    internal Func<int, IReadOnlyList<Drivers.IDriver>> DriversOf { get; init; } = static _ => [];

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public ReplicaDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }

    /// <summary>
    /// How long a driver may refuse answers before they are dropped; longer than a scheduler slice, and than what a
    /// driver itself waits. Nanoseconds.
    /// </summary>
    public long BackPressureNsMax { get; init; } = 50_000_000;
}
