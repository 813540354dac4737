using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Replicas;

/// <summary>The page clients of a run, and the views that reach them late and out of order.</summary>
internal sealed class ClientViews(World world, SimulatedCouncil council, BrokenReplica broken, bool relays)
{
    private readonly Dictionary<PageClient, SimulatedDriver> _drivers = [];
    private readonly Dictionary<ulong, ClusterView> _byDecree = [];

    // Views may overtake each other on their way; the newest stays.
    private readonly Dictionary<PageClient, ulong> _offered = [];

    /// <summary>How many clients there ever were.</summary>
    public int Connected { get; private set; }

    public PageClient Connect(SessionId session)
    {
        SimulatedDriver endpoint = world.Network.CreateEndpoint();
        Connected++;
        var client = new PageClient(
            new PageClientOptions
            {
                Requests = 32,
                AssembliesMax = 24,
                ResendNsMin = 300_000,
                ReadElsewhereNs = 2_000_000,
                RelayAfter = relays ? new PageClientOptions().RelayAfter : 0,
                TryDirectNs = 20_000_000,
                ClockNs = () => world.Network.NowNs,
                ViewIsStale = () => { },
                Defect =
                    broken.HasFlag(BrokenReplica.FencesOneSilo) ? TakeOverDefect.FencesOneSilo
                    : broken.HasFlag(BrokenReplica.LevelsNothing) ? TakeOverDefect.LevelsNothing
                    : TakeOverDefect.None,
            }
        )
        {
            Session = session,
        };
        _drivers[client] = endpoint;
        Route(client, council.Machine.View);
        return client;
    }

    public void Disconnect(PageClient client) => _drivers.Remove(client);

    public int EndpointOf(PageClient client) => _drivers[client].Number;

    /// <summary>Sends a new view on its way to clients.</summary>
    public void Publish(ClusterView view, IEnumerable<PageClient> clients)
    {
        _byDecree[view.Decree] = view;
        foreach (PageClient client in clients)
        {
            world.After(world.ControlDelayNs() * world.Random.Next(1, 20), () => Offer(client, view));
            if (broken.HasFlag(BrokenReplica.TakesLowerEpoch))
                world.After(world.Random.Next(1_000_000, 40_000_000), () => Offer(client, view));
        }
    }

    public uint EpochOf(ulong decree, SegmentHandle handle, int index) =>
        _byDecree.TryGetValue(decree, out ClusterView? view)
            ? view.Shards[
                SegmentLayout
                    .ShardOf(
                        handle.FirstShard,
                        handle.Flags,
                        Layout.ExtentOfPage(SimulatedClient.PageAt(index)),
                        view.RingShards
                    )
                    .Value
            ].Epoch
            : 0;

    private void Offer(PageClient client, ClusterView view)
    {
        if (_offered.GetValueOrDefault(client) >= view.Decree)
        {
            if (!broken.HasFlag(BrokenReplica.TakesLowerEpoch))
                return;
            world.After(world.Random.Next(1_000_000, 20_000_000), () => Route(client, council.Machine.View));
        }
        else
        {
            _offered[client] = view.Decree;
        }
        Route(client, view);
    }

    private void Route(PageClient client, ClusterView view)
    {
        if (!_drivers.ContainsKey(client))
            return;
        if (broken.HasFlag(BrokenReplica.LearnerNotAsked))
        {
            view = view with
            {
                Shards =
                [
                    .. view.Shards.Select(shard =>
                        shard with
                        {
                            Replicas = [.. shard.Replicas.Where(replica => replica.State == ReplicaState.InSync)],
                        }
                    ),
                ],
            };
        }
        if (client.ViewDecree >= view.Decree && !broken.HasFlag(BrokenReplica.TakesLowerEpoch))
            return;
        client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [
                    .. view.Members.Select(member => new SiloRoute(
                        member.Incarnation,
                        _drivers[client],
                        world.Addresses[member.Endpoint]
                    )),
                ]
            )
        );
    }
}
