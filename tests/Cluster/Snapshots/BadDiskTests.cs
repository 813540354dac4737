using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>A file of a snapshot on a disk that doesn't give all of its bytes.</summary>
public sealed class BadDiskTests
{
    private const int Extents = 40,
        BlockBytes = 5 * SnapshotFormat.Block;

    [Theory]
    [InlineData(BlockBytes * 7, 1, 7, 7)] // the page that says what a block is
    [InlineData((BlockBytes * 7) + 5000, 1, 7, 7)] // an image
    [InlineData((BlockBytes * 7) + 5000, BlockBytes, 7, 8)]
    [InlineData(BlockBytes * Extents, 1, 0, -1)] // the end
    public void Only_the_blocks_that_the_disk_does_not_give_are_missing(int at, int length, int firstLost, int lastLost)
    {
        using var directory = new TemporaryDirectory();
        using var file = new SnapshotFile(new BadReader(Make(directory, out int start), start + at, length));

        int[] lost = [.. Enumerable.Range(0, Extents).Except(Read(file))];
        Assert.Equal(Enumerable.Range(firstLost, lastLost - firstLost + 1), lost);
        Assert.Equal("Input/output error", file.DiskError);
        Assert.Equal(lastLost < 0, file.Extents is null);
        Assert.InRange(file.Damaged, 1, 3 * BlockBytes);
    }

    [Fact]
    public void What_lies_behind_a_long_gap_is_found_and_a_dead_disk_comes_to_an_end()
    {
        using var directory = new TemporaryDirectory();
        string path = Make(directory, out int start);
        using (var gap = new SnapshotFile(new BadReader(path, start, BlockBytes * 10)))
        {
            Assert.Subset(Read(gap).ToHashSet(), Enumerable.Range(21, Extents - 21).ToHashSet());
            Assert.Equal(Extents, gap.Extents!.Count);
        }
        var disk = new BadReader(path, start, int.MaxValue / 2);
        using var dead = new SnapshotFile(disk);
        Assert.Empty(Read(dead));
        Assert.InRange(disk.Failures, 1, 12);
        Assert.Null(dead.Extents);
    }

    [Fact]
    public void An_intact_file_has_all_blocks_and_places()
    {
        using var directory = new TemporaryDirectory();
        using SnapshotFile file = SnapshotFile.Open(Make(directory, out int start), out _)!;
        Assert.Equal(new SnapshotPlace(start + (7 * BlockBytes), 1), file.FindPlaces()![(4, 7)]);
        Assert.Equal(Enumerable.Range(0, Extents), Read(file));
        Assert.Equal((Extents, 0, file.Length), (file.Extents!.Count, file.Damaged, file.Position));
        Assert.Null(SnapshotFile.Open(directory.File("other"), out string wrong));
        Assert.Equal("is missing", wrong);
    }

    [Fact]
    public void Places_end_at_damage_and_a_stray_byte_does_not_hide_the_footer()
    {
        using var directory = new TemporaryDirectory();
        string path = Make(directory, out int start);
        using (var damaged = new SnapshotFile(new BadReader(path, start + (7 * BlockBytes), 1)))
            Assert.Equal(7, damaged.FindPlaces()!.Count);
        File.AppendAllText(path, "\n");
        using SnapshotFile longer = SnapshotFile.Open(path, out _)!;
        Assert.Equal((Extents, Extents), (Read(longer).Count, longer.Extents?.Count));
    }

    private static List<int> Read(SnapshotFile file)
    {
        var found = new List<int>();
        while (file.Next())
            found.Add((int)file.Current.Extent);
        return found;
    }

    // A block of four pages for each extent.
    private static string Make(TemporaryDirectory directory, out int start)
    {
        var bytes = new List<byte>(
            SnapshotFormat.WriteHeader(new SnapshotHeader(Guid.NewGuid(), 9, "name", 5, 7, "silo", 64, [], [], [], 1))
        );
        start = bytes.Count;
        byte[] block = new byte[BlockBytes];
        for (uint extent = 0; extent < Extents; extent++)
        {
            block.AsSpan(SnapshotFormat.Block).Fill((byte)(extent + 1));
            SnapshotFormat.SealBlock(
                block,
                new SnapshotBlock(9, new SegmentId(4), extent, default, 0),
                [0, 1, 2, 3],
                new PageVersion[4]
            );
            bytes.AddRange(block);
        }
        bytes.AddRange(
            SnapshotFormat.WriteFooter(
                9,
                [
                    .. Enumerable
                        .Range(0, Extents)
                        .Select(static extent => new SnapshotExtent(new SegmentId(4), (uint)extent, 1)),
                ]
            )
        );
        string path = directory.File("a" + SnapshotFiles.Extension);
        File.WriteAllBytes(path, [.. bytes]);
        return path;
    }

    private sealed class BadReader(string path, long from, long length) : IFileReader
    {
        private readonly IFileReader _file = LocalDisk.Instance.Open(path);

        public int Failures { get; private set; }

        public string Name => _file.Name;

        public long Length => _file.Length;

        public ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop)
        {
            if (at >= from + length || at + to.Length <= from)
                return _file.ReadAsync(to, at, stop);
            Failures++;
            throw new SnapshotFileException(Name, new IOException("Input/output error"));
        }

        public void Dispose() => _file.Dispose();
    }
}
