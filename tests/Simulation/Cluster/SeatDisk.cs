using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Paxos;
using Rum.Silo.Storage;
using Rum.Simulation.Paxos;

namespace Rum.Simulation.Cluster;

/// <summary>The data directory of a silo: a seat of the council. It outlives processes.</summary>
internal sealed record SeatDisk(Guid ClusterId, uint Generation, ulong Seat, SimulatedDisk Disk)
{
    /// <summary>The last decree that it is known from it that it was decided.</summary>
    public ulong Decree =>
        Math.Max(
            Disk.Read().Decree,
            Disk.Read().Records.OfType<AcceptRecord>().Select(static record => record.Decree - 1).DefaultIfEmpty().Max()
        );

    /// <summary>Whether a vote for another council lies on it, which may be decided yet.</summary>
    public bool ChangesCouncil =>
        Disk.Votes.Exists(static value =>
            BatchCodec.Decode(value)!.Exists(static proposal => proposal.Command is ChangeCouncil)
        );

    /// <summary>A copy of the directory.</summary>
    public SeatDisk Copy() => this with { Disk = Disk.Copy() };
}
