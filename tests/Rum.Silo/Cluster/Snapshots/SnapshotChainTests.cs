using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.Snapshots.Upkeep;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>Incremental snapshots of a real page pool under random writes, compared with a model.</summary>
public sealed class SnapshotChainTests : IDisposable
{
    private const int Pages = 1000;
    private const int PagesApart = 37;

    private static readonly SegmentId Segment = new(1);
    private static readonly ClusterView View = new(Guid.NewGuid(), 1, 1, [], [], 64);

    private readonly TemporaryDirectory _directory = new();
    private readonly PagePool _pool = new(
        new PagePoolOptions
        {
            CapacityBytes = 32 << 20,
            SegmentsMax = 16,
            ExtentsMax = 16,
        }
    );
    private readonly SortedDictionary<long, ulong> _model = [];
    private readonly SnapshotShelf _shelf;
    private SnapshotChain _chain = new();
    private int _extentsRead;
    private ulong _stamp,
        _snapshot;

    public SnapshotChainTests()
    {
        _shelf = new SnapshotShelf(LocalDisk.Instance, _directory.Path, TimeProvider.System);
        _pool.Fence(Segment, 1, false, out _);
        for (int page = 0; page < Pages; page++)
            Write(page);
    }

    public void Dispose()
    {
        _pool.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_snapshot_reads_back_exactly_and_its_files_stay_bounded(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 80; round++)
        {
            for (int changes = random.Next(20) == 0 ? Pages : random.Next(30); changes > 0; changes--)
                Write(random.Next(Pages), trim: random.Next(10) == 0);
            Save();
            SnapshotInfo kept = new(_snapshot, "kept", 0, SnapshotState.Complete, "", 0, 0, 0, 0, []);
            _shelf.Leftovers(View, [kept]).ForEach(File.Delete);

            Assert.Equal(_model, await ReadAsync(_snapshot));
            FileInfo[] files = new DirectoryInfo(_directory.Path).GetFiles();
            Assert.InRange(files.Length, 1, SnapshotIndex.FilesMax);
            Assert.InRange(files.Sum(static file => file.Length), 0, 4L * Pages * Layout.PageSize);
        }
    }

    [Fact]
    public void A_snapshot_writes_only_the_pages_that_changed()
    {
        Assert.Equal(Pages, Save());
        Assert.Equal((0, 0), (Save(), _extentsRead));
        Write(3);
        Write(900);
        Assert.Equal((2, 2), (Save(), _extentsRead));
    }

    [Fact]
    public async Task Changes_during_a_snapshot_or_before_a_failed_one_are_in_the_next()
    {
        Save();
        Assert.Equal(0, Save(afterPoint: () => Write(3)));
        Write(500, trim: true);
        _pool.DropPages(Segment, 2 * Layout.PagesPerExtent, Layout.PagesPerExtent);
        _model.Keys.Where(static page => page >= 2 * Layout.PagesPerExtent).ToList().ForEach(it => _model.Remove(it));
        _pool.MarkCut(99);
        _pool.EndCut();
        Assert.Equal(1, Save());
        Assert.Equal(_model, await ReadAsync(3));
    }

    [Fact]
    public async Task The_next_snapshot_rewrites_what_a_deleted_file_held()
    {
        Save();
        Write(3);
        Save();
        File.Delete(SnapshotFiles.PathOf(_directory.Path, View, 1));

        Assert.Contains("-1.rumsnap", (await Assert.ThrowsAsync<SnapshotFileException>(() => ReadAsync(2))).Message);
        Assert.InRange(Save(), Pages - 1, Pages);
        Assert.Equal(_model, await ReadAsync(3));
    }

    [Fact]
    public async Task Scrubbing_finds_a_flipped_bit_at_a_bounded_rate_and_the_next_snapshot_avoids_it()
    {
        Save();
        var file = new FileInfo(SnapshotFiles.PathOf(_directory.Path, View, 1));
        DateTime date = file.LastWriteTimeUtc;
        byte[] bytes = File.ReadAllBytes(file.FullName);
        bytes[2 * Layout.PageSize] ^= 1;
        File.WriteAllBytes(file.FullName, bytes);
        file.LastWriteTimeUtc = date;
        var time = new InstantTime();
        var scrubber = new Scrubber(Open, _shelf.Suspects, new UpkeepPace { ScrubBytesPerSecond = 1 << 20 }, time);
        scrubber.Follow([1]);

        const int Passes = 20;
        for (int pass = 0; pass < Passes; pass++)
            await scrubber.PassAsync(TestContext.Current.CancellationToken);

        Assert.True(time.Waited.TotalSeconds > (Passes * Pages / 256.0) - 1);
        Assert.True(_shelf.Suspects.Contains(1));
        Save();
        Assert.Equal(_model, await ReadAsync(2));
    }

    private unsafe void Write(int slot, bool trim = false)
    {
        long page = (long)slot * PagesApart;
        ulong* image = stackalloc ulong[Layout.PageSize / sizeof(ulong)];
        new Span<ulong>(image, Layout.PageSize / sizeof(ulong)).Fill(++_stamp);
        var version = new PageVersion(1, _stamp);
        Assert.Equal(
            PageStatus.Ok,
            trim
                ? _pool.Trim(Segment, page, 1, version, out _)
                : _pool.Write(Segment, page, version, (byte*)image, out _)
        );
        _model[page] = _stamp;
        if (trim)
            _model.Remove(page);
    }

    // Returns the pages written.
    private long Save(Action? afterPoint = null)
    {
        string path = SnapshotFiles.PathOf(_directory.Path, View, ++_snapshot);
        var header = new SnapshotHeader(View.ClusterId, _snapshot, "name", 1, _snapshot, "silo", 64, [], [], []);
        _chain = _chain.Continue(LocalDisk.Instance, new HashSet<SegmentId> { Segment }, 0, _shelf.Suspects);
        using var writer = new SnapshotWriter(LocalDisk.Instance, path, header);
        _pool.MarkCut(_snapshot);
        afterPoint?.Invoke();
        Assert.True(_chain.ReuseAsync(SkipUnchanged, writer.Encoder).IsCompletedSuccessfully);
        var extent = new CutExtent();
        _extentsRead = 0;
        for (int cursor = 1; _pool.NextOfCut(ref cursor, extent); _extentsRead++)
            if (extent.Segment != 0)
                _chain.Save(extent, writer.Encoder, default);
        _pool.EndCut();
        writer.Finish();
        _chain.Finish(LocalDisk.Instance, _snapshot, path, writer.Encoder.Pages, 0);
        return writer.Encoder.Pages;
    }

    private Task SkipUnchanged(Func<ulong, uint, uint, bool> tryReuse)
    {
        for (int cursor = 1; _pool.SkipUnchanged(ref cursor, tryReuse); ) { }
        return Task.CompletedTask;
    }

    private SavedPart Open(ulong snapshot) => _shelf.Open(SnapshotFiles.PathOf(_directory.Path, View, snapshot));

    private async Task<SortedDictionary<long, ulong>> ReadAsync(ulong snapshot)
    {
        using SavedPart part = Open(snapshot);
        var block = new PageBlock();
        var pages = new SortedDictionary<long, ulong>();
        foreach ((ulong segment, uint extent) in part.Extents.Keys)
        {
            foreach (BlockPlace place in part.BlocksOf(segment, extent))
            {
                await part.ReadAsync(place, block, images: true, default);
                for (int i = block.Next(0); i < block.About.Count; i = block.Next(i + 1))
                    pages.Add(
                        (extent * Layout.PagesPerExtent) + block.PageOf(i),
                        BitConverter.ToUInt64(block.Image(i))
                    );
            }
        }
        return pages;
    }
}
