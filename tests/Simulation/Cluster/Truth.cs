using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;
using Rum.Simulation.Pages;
using Rum.Simulation.Paxos;

namespace Rum.Simulation.Cluster;

/// <summary>
/// The council as who knows all sees it: a decree counts from the moment in which the first seat knows that it is
/// decided, whoever lives afterwards.
/// </summary>
internal sealed class Truth
{
    private readonly Chronicle _chronicle;
    private readonly HashSet<(ushort Shard, Incarnation Life)> _inSync = [];
    private ulong _decree;

    public Truth(byte[] newborn, Chronicle chronicle)
    {
        if (!CouncilSnapshot.TryDecode(newborn, out CouncilMachine? machine))
            throw new SimulationException("a newborn cluster can't be read");
        (Machine, _chronicle) = (machine, chronicle);
        Lifetimes = new Lifetimes(machine);
    }

    /// <summary>The state after the last decree.</summary>
    public CouncilMachine Machine { get; }

    public ulong Decree => _decree;

    /// <summary>The decree since which one seat alone can't decide; a disk that knows less leads by itself.</summary>
    public ulong GrownSince { get; private set; } = ulong.MaxValue;

    /// <summary>Who lives, and who was told of whose end.</summary>
    public Lifetimes Lifetimes { get; }

    /// <summary>
    /// What becomes of a command in a council that doesn't keep a rule; null: they are carried out as they are.
    /// </summary>
    public Func<Command, Command>? Defect { get; init; }

    /// <summary>What was decided, and how often.</summary>
    public SortedDictionary<string, long> Commands { get; } = [];

    /// <summary>Told of sessions that ended for their lease.</summary>
    public Action<SessionId>? Expired { get; set; }

    /// <summary>Told of each command before it is carried out.</summary>
    public Action<Command>? Decides { get; set; }

    /// <summary>Told of each command after it is carried out.</summary>
    public Action<Command>? Decided { get; init; }

    /// <summary>A seat applies a decree.</summary>
    public void Applied(ulong decree, byte[] value)
    {
        _chronicle.Decided(decree, value);
        if (decree <= _decree)
            return;
        if (decree != _decree + 1)
            throw new SimulationException($"decree {decree} is applied, and nobody has applied {_decree + 1}");
        _decree = decree;
        ulong view = Machine.ViewDecree;
        foreach (
            Proposal proposal in BatchCodec.Decode(value)
                ?? throw new SimulationException($"decree {decree} can't be read")
        )
        {
            bool ends = proposal.Command is Expire expire && Machine.IsOpen(expire.Session);
            Decides?.Invoke(proposal.Command);
            Machine.Apply(decree, proposal with { Command = Defect?.Invoke(proposal.Command) ?? proposal.Command });
            Lifetimes.Follow(proposal.Command);
            Decided?.Invoke(proposal.Command);
            string command = proposal.Command.GetType().Name;
            Commands[command] = Commands.GetValueOrDefault(command) + 1;
            if (!ends)
                continue;
            SessionId session = ((Expire)proposal.Command).Session;
            _chronicle.Expired(session.Value);
            Expired?.Invoke(session);
        }
        Machine.Verify();
        if (Machine.Council.Count > 1)
            GrownSince = Math.Min(GrownSince, decree);
        if (Machine.ViewDecree == view)
            return;
        for (int i = 0; i < Machine.View.Shards.Count; i++)
        {
            foreach (Replica replica in Machine.View.Shards[i].Replicas)
                if (replica.State == ReplicaState.InSync)
                    _inSync.Add(((ushort)i, replica.Incarnation));
        }
    }

    /// <summary>Whether a life of a silo has ever been a replica in sync.</summary>
    public bool WasInSync(ushort shard, Incarnation life) => _inSync.Contains((shard, life));

    /// <summary>Whether a segment is somebody's.</summary>
    public bool Lives(SegmentId segment) => Machine.Query(new Audit([segment])) is DropsAnswer { Drops.Count: 0 };
}
