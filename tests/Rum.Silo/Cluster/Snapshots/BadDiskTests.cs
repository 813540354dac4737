using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>A snapshot file without an index, on a disk that doesn't give all of its bytes.</summary>
public sealed class BadDiskTests
{
    private const int Extents = 40,
        BlockBytes = 5 * SnapshotFormat.Block;

    [Theory]
    [InlineData(0, 0)]
    [InlineData(BlockBytes * 7, 1)] // the page that says what a block is
    [InlineData((BlockBytes * 7) + 5000, 1)] // an image
    public async Task An_unreadable_sector_does_not_hide_the_other_extents(int at, int length)
    {
        using var directory = new TemporaryDirectory();
        using var file = new BadReader(Make(directory, out int start), start + at, length);

        var extents = await UnindexedFile.LocateAsync(file, 9, start, default);

        Assert.Equal(
            Enumerable.Range(0, Extents).Select(extent => (long)start + (extent * BlockBytes)),
            extents.OrderBy(static it => it.Key).Select(static it => it.Value.Pieces.Single().Position)
        );
    }

    [Fact]
    public async Task An_unreadable_footer_is_an_error_that_names_the_file()
    {
        using var directory = new TemporaryDirectory();
        using var file = new BadReader(Make(directory, out int start), start + (BlockBytes * Extents), 1);

        var error = await Assert.ThrowsAsync<SnapshotFileException>(() =>
            UnindexedFile.LocateAsync(file, 9, start, default)
        );

        Assert.Contains(file.Name, error.Message);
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

        public string Name => _file.Name;

        public long Length => _file.Length;

        public ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop)
        {
            if (at >= from + length || at + to.Length <= from)
                return _file.ReadAsync(to, at, stop);
            throw new SnapshotFileException(Name, new IOException("Input/output error"));
        }

        public void Dispose() => _file.Dispose();
    }
}
