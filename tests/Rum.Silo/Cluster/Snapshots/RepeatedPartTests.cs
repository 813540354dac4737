using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.Snapshots.Upkeep;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>A part in which nothing has changed names an earlier file, and any change prevents that.</summary>
public sealed class RepeatedPartTests : IDisposable
{
    private const int Count = PartSaver.RepeatsFrom;

    private static readonly Member Silo = new(new(1), "silo", new(9), "", "", "", "", "", "", 1, false);
    private static readonly ClusterView View = new(Guid.NewGuid(), 1, 1, [Silo], [], 64);
    private static readonly SnapshotSegment[] Segments =
    [
        .. Enumerable
            .Range(1, Count)
            .Select(static it => new SnapshotSegment(new((ulong)it), (uint)it, 8192, 0, 1, default)),
    ];

    private readonly TemporaryDirectory _directory = new();
    private readonly PageServer _server = new(
        Silo.Incarnation,
        new PagePool(new PagePoolOptions { CapacityBytes = 4 << 20 }),
        [UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0))]
    );
    private readonly PageServerThread _thread;
    private readonly SnapshotShelf _shelf;
    private readonly PartSaver _saver;
    private ulong _stamp,
        _snapshot;

    public RepeatedPartTests()
    {
        _thread = new PageServerThread(_server, static defect => Assert.Fail(defect.ToString()));
        _shelf = new SnapshotShelf(LocalDisk.Instance, _directory.Path, TimeProvider.System);
        _saver = new PartSaver(_shelf);
    }

    public void Dispose()
    {
        _thread.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task It_reads_like_its_original_which_stays_on_the_disk()
    {
        await SaveAsync(Fill);
        Assert.False(await SaveAsync(pool => Write(pool, 1)));
        Assert.True(await SaveAsync(pool => Write(pool, Count + 1)));
        Assert.True(await SaveAsync());
        Assert.Equal(3 * Layout.PageSize, new FileInfo(PathOf(4)).Length);
        Assert.Equal([PathOf(3)], _shelf.Leftovers(View, [new(4, "", 0, SnapshotState.Complete, "", 0, 0, 0, 0, [])]));

        var catalog = new SnapshotCatalog([_directory.Path], []);
        using StoredSnapshot stored = catalog.Open(catalog.Find("4")!);
        Assert.Equal(Segments, stored.Header.Segments);
        Assert.Equal((Count - 1) * Layout.PageSize, Segments.Sum(it => stored.Locate(it).Bytes));
        Assert.Empty(await new SnapshotVerifier(new ByteProgress()).VerifyAsync(stored, default));
    }

    [Fact]
    public async Task Every_kind_of_change_gives_a_part_its_own_index()
    {
        await SaveAsync(Fill);
        Action<PagePool>[] changes =
        [
            pool => Write(pool, 1),
            pool => Write(pool, Count),
            pool => pool.Trim(new(2), 0, 1, new(1, ++_stamp), out _),
            static pool => pool.DropPages(new(3), 0, Layout.PagesPerExtent),
            static pool => pool.ForgetExtent(new(4), 0),
            _ => _shelf.Suspects.Add(_snapshot, 0),
            _ => File.Delete(PathOf(1)),
            pool => pool.Lose(new(3), 0, new(1, ++_stamp), 0, out _),
        ];
        foreach (Action<PagePool> change in changes)
        {
            Assert.True(await SaveAsync());
            Assert.False(await SaveAsync(change));
        }
    }

    [Fact]
    public async Task Without_its_original_it_is_reported_as_damaged()
    {
        await SaveAsync(Fill);
        var checker = new PartChecker(_shelf);
        for (int i = 0; i < 2; i++)
        {
            await SaveAsync();
            Assert.Empty(await CheckAsync());
        }
        File.Delete(PathOf(1));

        Assert.Contains(PathOf(1), Assert.Single(await CheckAsync()).Value);
        List<string> wrong = [];
        Assert.Empty(new SnapshotCatalog([PathOf(3)], wrong).Entries);
        Assert.Contains(PathOf(1), Assert.Single(wrong));

        Task<Dictionary<ShardId, string>> CheckAsync() =>
            checker.CheckAsync(View, Silo.Id, new Holding(_snapshot, [default], []), default);
    }

    [Fact]
    public async Task Its_export_stands_alone_and_may_record_unreadable_extents_as_lost()
    {
        await SaveAsync(Fill);
        await SaveAsync();
        SavedPart part = _shelf.Open(PathOf(2));
        byte[] bytes = File.ReadAllBytes(PathOf(1));
        bytes[part.BlocksOf(7, 0).Single().Position] ^= 1;
        File.WriteAllBytes(PathOf(1), bytes);
        SnapshotSegment elsewhere = new(new(999), 999, 1, 0, 1, new ShardId(5));
        using var stored = new StoredSnapshot(part.Header with { Segments = [.. Segments, elsewhere] }, [part], []);
        Assert.Contains(
            "--accept-loss",
            Assert.Throws<SnapshotFileException>(() => new SnapshotExporter(stored, acceptsLoss: false)).Message
        );

        var exporter = new SnapshotExporter(stored, acceptsLoss: true);
        using var writer = new SnapshotWriter(LocalDisk.Instance, _directory.File("export"), exporter.Header);
        await exporter.WriteAsync(writer.Encoder, new ByteProgress(), default);
        writer.Finish();

        var catalog = new SnapshotCatalog([_directory.File("export")], []);
        using StoredSnapshot export = catalog.Open(Assert.Single(catalog.Entries));
        Assert.Equal([Segments[6], elsewhere], export.Header.Segments.Where(it => export.Locate(it).Lost.Count > 0));
        Assert.Equal(Count - 2, writer.Encoder.Pages);
    }

    private string PathOf(ulong snapshot) => SnapshotFiles.PathOf(_directory.Path, View, snapshot);

    // The last segment stays empty.
    private void Fill(PagePool pool)
    {
        for (ulong segment = 1; segment < Count; segment++)
            Write(pool, segment);
    }

    private unsafe void Write(PagePool pool, ulong segment)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        pool.Fence(new(segment), 1, false, out _);
        Assert.Equal(PageStatus.Ok, pool.Write(new(segment), 0, new(1, ++_stamp), image, out _));
    }

    // True if the part is a repeat.
    private async Task<bool> SaveAsync(Action<PagePool>? change = null)
    {
        await _server.RunAsync(pool =>
        {
            change?.Invoke(pool);
            pool.MarkCut(++_snapshot);
            return true;
        });
        var header = new SnapshotHeader(
            View.ClusterId,
            _snapshot,
            "",
            1,
            _snapshot,
            "silo",
            64,
            Segments,
            [default],
            []
        )
        {
            Extras = SnapshotExtras.None,
        };
        var saved = await _saver.SaveAsync(PathOf(_snapshot), header, new CutReader(_server, _snapshot), 0, default);
        await _server.EndCutAsync(_snapshot);
        return saved!.Value.Repeats;
    }
}
