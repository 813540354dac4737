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
        using SnapshotFile file = Make(directory, out int start);
        Break(file, start + at, length);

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
        using (SnapshotFile gap = Make(directory, out int start))
        {
            Break(gap, start, BlockBytes * 10);
            Assert.Subset(Read(gap).ToHashSet(), Enumerable.Range(21, Extents - 21).ToHashSet());
            Assert.Equal(Extents, gap.Extents!.Count);
        }
        using SnapshotFile dead = Make(directory, out int front);
        int asked = Break(dead, front, int.MaxValue / 2)(() => Assert.Empty(Read(dead)));
        Assert.InRange(asked, 1, 12);
        Assert.Null(dead.Extents);
    }

    private static List<int> Read(SnapshotFile file)
    {
        var found = new List<int>();
        while (file.Next())
            found.Add((int)file.Current.Extent);
        return found;
    }

    // Returns what counts how often the disk is asked while something is done.
    private static Func<Action, int> Break(SnapshotFile file, long from, long length)
    {
        int asked = 0;
        SnapshotFile.ReadAt disk = file.Read;
        file.Read = (to, at) =>
        {
            asked++;
            return at < from + length && at + to.Length > from
                ? throw new IOException("Input/output error")
                : disk(to, at);
        };
        return done =>
        {
            done();
            return asked;
        };
    }

    // A block of four pages for each extent.
    private static SnapshotFile Make(TemporaryDirectory directory, out int start)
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
        return SnapshotFile.Open(path, out string wrong) ?? throw new InvalidOperationException(wrong);
    }
}
