using System.Net;

namespace Rum.Grains.Tests.Clustering;

/// <summary>The contract that Orleans documents on <see cref="IMembershipTable"/>.</summary>
public abstract class MembershipTableConformance : IAsyncLifetime
{
    protected const string ClusterId = "conformance";

    private static readonly DateTime s_start = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    /// <summary>A connection to the same table each time.</summary>
    protected abstract IMembershipTable Connect();

    private IMembershipTable Table { get; set; } = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Table = Connect();
        await Table.InitializeMembershipTableAsync(true, Cancel);
        await Table.DeleteMembershipTableEntriesAsync(ClusterId, Cancel);
        await Table.InitializeMembershipTableAsync(true, Cancel);
    }

    public ValueTask DisposeAsync() => default;

    [Fact]
    public async Task An_empty_table_has_a_version_and_no_rows()
    {
        MembershipTableData all = await ReadAsync(),
            one = await Table.ReadRowAsync(Entry(1).SiloAddress, Cancel);
        Assert.Empty(all.Members);
        Assert.Empty(one.Members);
        Assert.Equal(all.Version, one.Version);
    }

    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("fd00::1")]
    public async Task An_inserted_row_keeps_every_field_and_raises_the_version(string address)
    {
        MembershipEntry entry = Entry(1);
        entry.SiloAddress = SiloAddress.New(new IPEndPoint(IPAddress.Parse(address), 11111), 77);
        entry.SiloName = "näme \"with\" \u4e16\u754c";
        entry.AddSuspector(Entry(2).SiloAddress, s_start.AddMinutes(1));
        entry.AddSuspector(Entry(3).SiloAddress, s_start.AddMinutes(2));
        TableVersion before = (await ReadAsync()).Version;
        Assert.True(await Table.InsertRowAsync(entry, before.Next(), Cancel));

        MembershipTableData all = await ReadAsync(),
            one = await Table.ReadRowAsync(entry.SiloAddress, Cancel);
        Assert.Equal(entry.ToFullString(), Assert.Single(all.Members).Item1.ToFullString());
        Assert.Equal(entry.ToFullString(), Assert.Single(one.Members).Item1.ToFullString());
        Assert.Equal(before.Version + 1, all.Version.Version);
        Assert.NotEqual(before.VersionEtag, all.Version.VersionEtag);
        Assert.Equal(all.Version, one.Version);
    }

    [Fact]
    public async Task An_insert_fails_and_changes_nothing_if_the_row_exists_or_the_version_is_stale()
    {
        TableVersion stale = (await ReadAsync()).Version;
        await InsertAsync(Entry(1));
        string before = await DumpAsync();
        Assert.False(await Table.InsertRowAsync(Entry(1, SiloStatus.Dead), (await ReadAsync()).Version.Next(), Cancel));
        Assert.False(await Table.InsertRowAsync(Entry(1), stale.Next(), Cancel));
        Assert.False(await Table.InsertRowAsync(Entry(2), stale.Next(), Cancel));
        Assert.Equal(before, await DumpAsync());
    }

    [Fact]
    public async Task An_update_replaces_one_row_and_raises_the_version()
    {
        await InsertAsync(Entry(1), Entry(2));
        MembershipTableData before = await ReadAsync();
        MembershipEntry next = Entry(1, SiloStatus.ShuttingDown);
        next.HostName = "another";
        Assert.True(await Table.UpdateRowAsync(next, TagOf(before, 1), before.Version.Next(), Cancel));

        MembershipTableData after = await ReadAsync();
        Assert.Equal(next.ToFullString(), after.TryGet(next.SiloAddress)!.Item1.ToFullString());
        Assert.Equal(Entry(2).ToFullString(), after.TryGet(Entry(2).SiloAddress)!.Item1.ToFullString());
        Assert.Equal(before.Version.Version + 1, after.Version.Version);
        Assert.NotEqual(before.Version.VersionEtag, after.Version.VersionEtag);
    }

    [Fact]
    public async Task An_update_fails_and_changes_nothing_if_the_row_is_missing_or_the_version_is_stale()
    {
        await InsertAsync(Entry(1));
        MembershipTableData stale = await ReadAsync();
        await InsertAsync(Entry(2));
        MembershipTableData now = await ReadAsync();
        string before = await DumpAsync();
        Assert.False(await Table.UpdateRowAsync(Entry(3), TagOf(now, 1), now.Version.Next(), Cancel));
        Assert.False(
            await Table.UpdateRowAsync(Entry(1, SiloStatus.Dead), TagOf(stale, 1), stale.Version.Next(), Cancel)
        );
        Assert.Equal(before, await DumpAsync());
    }

    [Fact]
    public async Task A_heartbeat_changes_only_its_time_and_leaves_earlier_reads_usable()
    {
        await InsertAsync(Entry(1));
        MembershipTableData before = await ReadAsync();
        MembershipEntry expected = Entry(1);
        expected.IAmAliveTime = s_start.AddHours(1);
        await Table.UpdateIAmAliveAsync(
            new MembershipEntry { SiloAddress = expected.SiloAddress, IAmAliveTime = expected.IAmAliveTime },
            Cancel
        );

        MembershipTableData after = await ReadAsync();
        Assert.Equal(expected.ToFullString(), Assert.Single(after.Members).Item1.ToFullString());
        Assert.Equal(before.Version, after.Version);
        Assert.True(
            await Table.UpdateRowAsync(Entry(1, SiloStatus.Dead), TagOf(before, 1), before.Version.Next(), Cancel)
        );
    }

    [Fact]
    public async Task Cleanup_removes_only_dead_rows_last_updated_before_the_date()
    {
        DateTime limit = s_start.AddDays(1);
        MembershipEntry alive = Entry(3, SiloStatus.Dead),
            suspected = Entry(4, SiloStatus.Dead);
        alive.IAmAliveTime = limit;
        suspected.AddSuspector(Entry(1).SiloAddress, limit.AddHours(1));
        await InsertAsync(Entry(1), Entry(2, SiloStatus.Dead), alive, suspected, Entry(5, SiloStatus.Joining));
        await Table.CleanupDefunctSiloEntriesAsync(limit, Cancel);
        Assert.Equal([1, 3, 4, 5], (await ReadAsync()).Members.Select(row => row.Item1.SiloAddress.Generation).Order());
    }

    [Fact]
    public async Task Initializing_again_keeps_the_rows()
    {
        await InsertAsync(Entry(1));
        string before = await DumpAsync();
        await Connect().InitializeMembershipTableAsync(true, Cancel);
        Assert.Equal(before, await DumpAsync());
    }

    [Fact]
    public async Task Concurrent_writers_lose_no_update_and_reads_match_their_version()
    {
        const int Writers = 4,
            Rounds = 10;
        await InsertAsync(Entry(1));
        int first = (await ReadAsync()).Version.Version;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => Task.Run(CountAsync, Cancel)));
        Assert.Equal(Entry(1).ProxyPort + (Writers * Rounds), (await ReadAsync()).Members[0].Item1.ProxyPort);

        async Task CountAsync()
        {
            IMembershipTable own = Connect();
            await own.InitializeMembershipTableAsync(false, Cancel);
            for (int done = 0; done < Rounds; )
            {
                MembershipTableData read = await own.ReadAllAsync(Cancel);
                (MembershipEntry entry, string tag) = Assert.Single(read.Members);
                Assert.Equal(read.Version.Version - first, entry.ProxyPort - Entry(1).ProxyPort);
                entry.ProxyPort++;
                done += await own.UpdateRowAsync(entry, tag, read.Version.Next(), Cancel) ? 1 : 0;
            }
        }
    }

    private static MembershipEntry Entry(int number, SiloStatus status = SiloStatus.Active) =>
        new()
        {
            SiloAddress = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 11110 + number), number),
            Status = status,
            ProxyPort = 30000,
            HostName = $"host-{number}",
            SiloName = $"silo-{number}",
            RoleName = "role",
            UpdateZone = 2,
            FaultZone = 3,
            StartTime = s_start,
            IAmAliveTime = s_start.AddSeconds(1),
            SuspectTimes = [],
        };

    private static string TagOf(MembershipTableData table, int number) =>
        table.TryGet(Entry(number).SiloAddress)!.Item2;

    private Task<MembershipTableData> ReadAsync() => Table.ReadAllAsync(Cancel);

    private async Task InsertAsync(params MembershipEntry[] entries)
    {
        foreach (MembershipEntry entry in entries)
            Assert.True(await Table.InsertRowAsync(entry, (await ReadAsync()).Version.Next(), Cancel));
    }

    private async Task<string> DumpAsync()
    {
        MembershipTableData table = await ReadAsync();
        return $"{table.Version}\n{string.Join('\n', table.Members.Select(row => row.Item1.ToFullString()).Order())}";
    }
}
