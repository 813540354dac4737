using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.SharedMap.Wire;
using Rum.Silo.Council;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class MapTenantTests(MapCluster cluster) : IDisposable
{
    public void Dispose() => ProcessKeys.Use((ClusterKeys?)null);

    [Fact]
    public async Task Another_tenant_can_open_neither_the_map_nor_its_segments()
    {
        using RumSharedMap own = cluster.Open("shared"),
            other = cluster.Open("shared", "shop"),
            ofOperators = cluster.Open("shared", "operator");
        await own.SetAsync("secret", new byte[1]);
        Assert.Null(await other.GetAsync("secret"));
        Assert.Null(await ofOperators.GetAsync("secret"));
        await other.DeleteAsync();
        Assert.NotNull(await own.GetAsync("secret"));

        UInt128 name = SegmentKey.FromName($"map/web/shared/{KeyHash.Of("secret"u8) >> 60}").Value;
        var opened = Assert.IsType<SegmentResult>(
            await DecideAsync("web", session => new Open(session, name, OpenMode.Read))
        );
        Assert.Equal(
            RumError.NotFound,
            (await DecideAsync("shop", session => new Open(session, name, OpenMode.Read))).Error
        );
        Assert.Equal(
            RumError.NotFound,
            (await DecideAsync("shop", session => new Free(session, opened.Segment, default))).Error
        );
        using RemoteCouncil council = cluster.Silos.Council();
        Assert.Equal(
            RumError.NotFound,
            (await council.AskAsync(new ShowSegment(default, opened.Segment), default)).Error
        );
    }

    [Fact]
    public async Task A_missing_foreign_or_renamed_key_is_refused()
    {
        using var directory = new TemporaryDirectory();
        ClusterKeys.Create(directory.File("foreign"));
        File.WriteAllText(directory.File("renamed"), File.ReadAllText(cluster.Key("shop")).Replace("shop", "web"));
        File.WriteAllText(directory.File("invalid"), "tenant web\n");
        foreach (
            (string? file, string cause) in new[]
            {
                (null, "requires a key"),
                (directory.File("foreign"), "another cluster"),
                (directory.File("renamed"), "another cluster"),
                (directory.File("invalid"), "line 1 is not a key"),
                (directory.File("missing"), "Cannot use key file"),
            }
        )
        {
            using var map = new RumSharedMap(new() { Endpoints = cluster.Endpoints, KeyFile = file });
            await FailsAsync(map.GetAsync("key").AsTask(), RumSharedMapError.Forbidden, cause);
        }
        using RumSharedMap withRootKey = cluster.Open("shared", "root");
        Assert.Null(await withRootKey.GetAsync("secret"));
    }

    [Fact]
    public async Task A_map_counts_against_the_quota_and_a_revoked_key_loses_its_connection()
    {
        await cluster.OperateAsync("tenant", "quota", "small", "--memory", "3M");
        using RumSharedMap map = cluster.Open("limited", "small");
        long version = await map.SetAsync("key", new byte[1 << 20]);
        await FailsAsync(map.SetAsync("key", new byte[1 << 20]).AsTask(), RumSharedMapError.OutOfMemory, "3 MiB");
        Assert.Equal(version, (await map.GetAsync("key"))!.Value.Version);
        await map.DeleteAsync();
        Assert.Null(await map.GetAsync("key"));
        await map.SetAsync("another key", new byte[1 << 20]);

        await cluster.OperateAsync("tenant", "revoke", "small");
        await Eventually.Async(
            async () =>
                await Record.ExceptionAsync(() => map.GetAsync("key").AsTask())
                    is RumSharedMapException { Error: RumSharedMapError.Forbidden },
            "the open connection is refused"
        );
        File.WriteAllText(cluster.Key("small"), ClusterKeys.Read(cluster.Key("root")).OfTenantNamed("small", 1));
        Assert.NotNull(await map.GetAsync("another key"));
    }

    private static async Task FailsAsync(Task call, RumSharedMapError error, string cause)
    {
        RumSharedMapException failure = await Assert.ThrowsAsync<RumSharedMapException>(() => call);
        Assert.Contains(cause, failure.Message);
        Assert.Equal(error, failure.Error);
    }

    private async Task<Result> DecideAsync(string tenant, Func<SessionId, Command> command)
    {
        ProcessKeys.Use(cluster.Key(tenant));
        using RemoteCouncil council = cluster.Silos.Council();
        var open = new OpenSession((ulong)Random.Shared.NextInt64(), tenant, "test", 60_000);
        SessionId session = ((SessionResult)await TestCluster.DecideAsync(council, default, open)).Session;
        var request = new CommandRequest(new RequestId(session, 0, 1), command(session));
        return Assert.IsType<CommandAnswer>(await council.AskAsync(request, default)).Result;
    }
}
