using Rum.Core;
using Rum.Core.Council;
using Rum.Simulation.Client;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Replicas;

/// <summary>What happens to the silos and the network.</summary>
internal sealed class SiloFaults(
    World world,
    SimulatedCouncil council,
    List<SimulatedSilo> silos,
    ClientViews views,
    BrokenReplica broken,
    int copies
)
{
    public bool IsCalm { get; private set; }

    private int Endpoints => silos.Count + views.Connected;

    public void Step()
    {
        if (world.Random.Next(300) != 0)
            return;
        SimulatedSilo silo = silos[world.Random.Next(silos.Count)];
        Member? member = council.Machine.View.Members.FirstOrDefault(m => m.Name == silo.Name);
        if (member is null)
            return;
        // A client that goes back to an older view does harm only where somebody still answers by it.
        switch (broken.HasFlag(BrokenReplica.TakesLowerEpoch) && world.Random.Next(2) == 0 ? 12 : world.Random.Next(14))
        {
            case < 4 when silo.Up && MayDie(silo.Life):
                silo.Kill();
                // Sooner or later than it is missed.
                long away =
                    world.Random.Next(3) == 0
                        ? world.Random.Next(10_000, 3_000_000)
                        : world.Random.Next(5_000_000, 400_000_000);
                world.After(away, silo.Start);
                Incarnation life = silo.Life;
                world.After(world.Random.Next(2_000_000, 60_000_000), () => Suspect(member.Id, life));
                break;
            case 4 when silo.Up:
                silo.PausedUntilNs = world.NowNs + world.Random.Next(1_000_000, 80_000_000);
                break;
            case 5 or 6:
                // Wrongly, or of one that stands still.
                Suspect(member.Id, member.Incarnation);
                break;
            case 7 or 8:
                council.Apply(default, new Resume(member.Id, member.Incarnation));
                break;
            case 9
                when world.Random.Next(3) == 0
                    && council.Machine.View.Members.Count(m => m.State == MemberState.Up) > copies:
                council.Apply(default, new Drain(member.Id, On: true));
                world.After(world.Random.Next(5_000_000, 100_000_000), () =>
                    council.Apply(default, new Drain(member.Id, On: false))
                );
                break;
            case 10 or 11:
                int from = world.Random.Next(Endpoints),
                    to = world.Random.Next(Endpoints);
                if (from == to)
                    break;
                // One way for a moment, or both for long.
                bool both = world.Random.Next(3) == 0;
                world.Network.Block(from, to);
                if (both)
                    world.Network.Block(to, from);
                world.After(world.Random.Next(1_000_000, both ? 400_000_000 : 60_000_000), () =>
                {
                    world.Network.Unblock(from, to);
                    if (both)
                        world.Network.Unblock(to, from);
                });
                break;
            case 12 or 13:
                // Cut off from the council, though clients reach it: sooner or later it is taken for dead.
                silo.DeafUntilNs = world.NowNs + world.Random.Next(1_000_000, 100_000_000);
                if (world.Random.Next(2) == 0)
                    world.After(world.Random.Next(1_000_000, 20_000_000), () => Suspect(member.Id, member.Incarnation));
                break;
        }
    }

    public void BeCalm()
    {
        IsCalm = true;
        for (int from = 0; from < Endpoints; from++)
        {
            for (int to = 0; to < Endpoints; to++)
                if (from != to)
                    world.Network.SetLink(from, to, LinkSettings.Perfect);
        }
        foreach (SimulatedSilo silo in silos)
            silo.PausedUntilNs = silo.DeafUntilNs = 0;
    }

    // One that lives isn't suspected while those that would remain are dead: what is lost then is lost by right.
    private void Suspect(SiloId silo, Incarnation life)
    {
        if (!silos.Exists(it => it.Up && it.Life == life) || MayDie(life))
            council.Apply(default, new Suspect(silo, life));
    }

    // Nor does the last one in sync that lives die.
    private bool MayDie(Incarnation life)
    {
        foreach (ShardView shard in council.Machine.View.Shards.Skip(council.Machine.RingShards))
        {
            if (
                shard.State != ShardState.Served
                || !shard.Replicas.Any(r => r.Incarnation == life && r.State == ReplicaState.InSync)
            )
                continue;
            if (
                !shard.Replicas.Any(r =>
                    r.Incarnation != life
                    && r.State == ReplicaState.InSync
                    && silos.Exists(other => other.Up && other.Life == r.Incarnation)
                )
            )
                return false;
        }
        return true;
    }
}
