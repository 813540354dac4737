using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.Paxos;
using Rum.Silo.StateMachine;
using Rum.Silo.Usage;

namespace Rum.Silo.Council;

/// <summary>
/// What all parts of a seat share: the state that decrees have made, the member of the log that decides them, and what
/// the seat was given at its start. Of whoever has the turn, but for what any thread may read.
/// </summary>
internal sealed class SeatState(Guid clusterId, uint generation, ILogger log, Func<long> nowNs)
{
    /// <summary>What the seat has done. The fields may be a moment apart for other threads.</summary>
    public CouncilCounters Counters;

    private uint _frameGeneration;
    private ushort _ownSilo;

    /// <summary>The cluster of its directory.</summary>
    public Guid ClusterId => clusterId;

    /// <summary>And its generation.</summary>
    public uint Generation => generation;

    public ILogger Log => log;

    /// <summary>Monotonic.</summary>
    public long NowNs => nowNs();

    /// <summary>The time of day; 0 under a host's own clock, whose runs must be repeatable.</summary>
    public long UnixMs => Drive is null ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() : 0;

    /// <summary>What was decided and noticed lately.</summary>
    public CouncilJournal Journal { get; } = new(TimeProvider.System);

    /// <summary>The state after the last decree that is known here.</summary>
    public required CouncilMachine Machine { get; set; }

    /// <summary>The seat's vote. It is another one after a disk that failed.</summary>
    public PaxosMember Core { get; set; } = null!;

    /// <summary>Whether its disk can be written.</summary>
    public DiskTrouble Disk { get; } = new();

    /// <summary>The lease of sessions that ask for none.</summary>
    public required int LeaseMs { get; init; }

    /// <summary>When a silo counts as silent.</summary>
    public required SilenceOptions Silence { get; init; }

    /// <summary>For a host that gives the seat its turns.</summary>
    public required SeatDrive? Drive { get; init; }

    /// <summary>As <see cref="CouncilLeader.ExpiryGrace"/>.</summary>
    public TimeSpan ExpiryGrace { get; set; }

    /// <summary>Whether session grains run now. While they do not, <see cref="ExpiryGrace"/> does not apply.</summary>
    public Func<bool> SessionsAreWatched { get; set; } = static () => true;

    /// <summary>Where reports get the statistics that grains hold; null if they hold none.</summary>
    public Func<ISessionGrains?> SessionGrains { get; set; } = static () => null;

    /// <summary>As <see cref="CouncilLeader.LeaseGrace"/>.</summary>
    public TimeSpan LeaseGrace { get; set; }

    /// <summary>
    /// Whether lost segments return from snapshots without an operator's command while this seat leads.
    /// </summary>
    public bool RecoversAutomatically { get; set; } = true;

    /// <summary>Whether this silo requires keys while the council has not decided on that.</summary>
    public bool RequiresKeys { get; set; }

    /// <summary>Whether tenants may use what operators create while this seat leads.</summary>
    public bool SharesOperatorData { get; set; }

    /// <summary>The silo of this process, 0 while unknown. Any thread.</summary>
    public SiloId OwnSilo
    {
        get => new(Volatile.Read(ref _ownSilo));
        set => Volatile.Write(ref _ownSilo, value.Value);
    }

    /// <summary>The current report of this process's silo, whose heartbeats are rare while it leads.</summary>
    public Func<SiloFacts>? OwnFacts { get; set; }

    /// <summary>Called when the use of memory is surveyed, so that this silo renews its own figures.</summary>
    public Action? Surveyed { get; set; }

    /// <summary>What frames of the cluster carry. Any thread.</summary>
    public uint FrameGeneration => Volatile.Read(ref _frameGeneration);

    /// <summary>Whether it is all of the council.</summary>
    public bool IsOnlySeat => Core.IsMember && Machine.Council.Count == 1;

    /// <summary>The state is another one, or has changed: other threads see its generation.</summary>
    public void Adopt(CouncilMachine machine)
    {
        Machine = machine;
        Volatile.Write(ref _frameGeneration, machine.FrameGeneration);
    }

    /// <summary>
    /// Whether the asker belongs to another cluster, or to this one before a restore: its numbers of sessions and
    /// segments mean something else here.
    /// </summary>
    public bool IsForeign(in Asked asked) => asked.Generation != 0 && asked.Generation != Machine.FrameGeneration;

    public string NameOf(SiloId silo) =>
        Machine.View.Members.FirstOrDefault(member => member.Id == silo)?.Name ?? silo.ToString();
}
