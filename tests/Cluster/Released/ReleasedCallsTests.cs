using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Configuration;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Released;

/// <summary>Calls as programs against the first release make them, and nothing else in this repository does.</summary>
public sealed class ReleasedCallsTests
{
    [Fact]
    public void Settings_are_read_with_a_function_for_files_and_one_for_addresses()
    {
        var values = new Dictionary<string, SettingValue>
        {
            ["machines"] = new("m.csv", "--machines"),
            ["memory"] = new("1M", "--memory"),
            ["data"] = new("/d", "--data"),
        };
        var reader = new SiloSettingsReader(values, static _ => "127.0.0.1:7500", static () => [IPAddress.Loopback]);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 7500), reader.Read()?.Self);
    }

    [Fact]
    public void A_council_is_planned_from_who_answers()
    {
        Assert.Equal([1UL, 2, 3], CouncilPlan.Next([1], 3, new HashSet<ulong> { 1, 2, 3 }, [])!);
        Assert.Null(CouncilPlan.Next([1], 3, [], []));
    }

    [Fact]
    public void A_link_needs_only_its_own_address()
    {
        using var link = new CouncilLink("127.0.0.1:7500");
        Assert.Equal("127.0.0.1:7500", link.Own);
    }

    [Fact]
    public void A_cut_is_restricted_in_one_call()
    {
        const int Extents = 5_000;
        using var pool = new PagePool(new PagePoolOptions { CapacityBytes = 1 << 20 });
        var segment = new SegmentId(1);
        pool.Fence(segment, token: 1, sparse: false, out _);
        for (long extent = 0; extent < Extents; extent++)
            pool.Lose(segment, extent * Layout.PagesPerExtent, new PageVersion(1, 1), shard: 0, out _);
        pool.MarkCut(1);
        int asked = 0;
        pool.RestrictCut((_, _) => ++asked > 0);
        Assert.Equal(Extents, asked);
    }
}
