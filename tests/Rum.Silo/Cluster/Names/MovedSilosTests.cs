using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Linux;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Names;

/// <summary>Silos whose addresses change, while DNS is late, stale or different for each of them.</summary>
public sealed class MovedSilosTests
{
    [Fact]
    public async Task Silos_and_clients_find_each_other_after_all_silos_have_moved()
    {
        await using var silos = new MovingSilos(3);
        // The first silo is not where the others first look for it.
        silos.Start(1, host: 2, dns: [9, 2, 3]);
        silos.Start(2, host: 3, dns: [9]);
        silos.Start(0, host: 1, dns: [], init: true);
        silos.Resolve(1, 1, 2, 3);
        silos.Resolve(2, 1, 2, 3);
        int[] clientDns = [1];
        using var client = new RemoteCouncil(
            new SiloAddresses([silos.Address(1)], () => Volatile.Read(ref clientDns).Select(silos.Address)),
            Eventually.Patience
        );
        await AllVoteAtAsync(client, silos, 1, 2, 3);

        // No address that a voter remembers or resolves leads to another voter.
        await silos.StopAllAsync();
        silos.Start(0, host: 4, dns: [1, 2, 3]);
        silos.Start(1, host: 5, dns: [1, 2, 3]);
        silos.Start(2, host: 6, dns: []);
        silos.Resolve(0, 4, 5, 6);
        silos.Resolve(1, 5, 6);
        silos.Resolve(2, 4);
        Volatile.Write(ref clientDns, [4, 5, 6]);
        await AllVoteAtAsync(client, silos, 4, 5, 6);

        // Each gets the address of another.
        await silos.StopAllAsync();
        for (int silo = 0; silo < 3; silo++)
            silos.Start(silo, host: 4 + ((silo + 1) % 3), dns: [4, 5, 6]);
        await AllVoteAtAsync(client, silos, 5, 6, 4);
    }

    [Fact]
    public async Task A_slow_lookup_blocks_nobody_and_an_empty_one_keeps_the_addresses()
    {
        IPEndPoint first = IPEndPoint.Parse("127.0.2.1:7400"),
            second = IPEndPoint.Parse("127.0.2.2:7400");
        using var answers = new System.Collections.Concurrent.BlockingCollection<IPEndPoint[]>();
        int lookups = 0;
        var addresses = new SiloAddresses([first], () =>
        {
            Interlocked.Increment(ref lookups);
            return answers.Take();
        });
        await RefreshUntilAsync(1);
        for (int i = 0; i < 100; i++)
            addresses.Refresh();
        answers.Add([]);

        await RefreshUntilAsync(2);
        Assert.Equal([first], addresses.Current);
        answers.Add([second]);
        await Eventually.Async(() => addresses.Current.SequenceEqual([second]), "the new address is in use");
        Assert.Equal(2, lookups);

        Task RefreshUntilAsync(int count) =>
            Eventually.Async(
                () =>
                {
                    addresses.Refresh();
                    return Volatile.Read(ref lookups) == count;
                },
                $"lookup {count} starts"
            );
    }

    private static Task AllVoteAtAsync(RemoteCouncil client, MovingSilos silos, params int[] hosts)
    {
        string expected = string.Join(", ", hosts.Select((host, silo) => $"silo-{silo} {silos.Address(host)}")),
            seen = "";
        return Eventually.Async(
            async () =>
            {
                ClusterStatus status = ((StatusAnswer)await client.AskAsync(new Describe(), default)).Status;
                seen = string.Join(
                    ", ",
                    status
                        .Members.Select(static silo => silo.Member)
                        .Where(static silo => silo is { State: MemberState.Up, Council: true })
                        .Select(static silo => $"{silo.Name} {silo.Endpoint}")
                        .Order()
                );
                return seen == expected && Enumerable.Range(0, hosts.Length).All(silo => silos[silo].Ready);
            },
            $"the voters are {expected}",
            () => seen
        );
    }
}
