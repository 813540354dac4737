using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Memory;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Storage;

/// <summary>A snapshot's file as a cache of bytes.</summary>
public sealed class OldPagesTests
{
    private const int Blocks = 3,
        Pages = (2 * SnapshotFormat.PagesPerBlock) + 10;

    private static readonly ClusterView View = new(Guid.NewGuid(), 3, 1, [], [], 64);

    // Every third page, so that some stand side by side nowhere, and the second extent's are neighbours.
    private static int PageOf(uint extent, int index) => extent == 0 ? index * 3 : index + 5;

    private static PageVersion VersionOf(uint extent, int index) => new(7 + extent, (ulong)index + 1);

    [Fact]
    public void A_page_is_found_at_its_own_version_and_no_other_and_damage_is_no_page()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.File("a" + SnapshotFiles.Extension);
        byte[] file = Make(View.FrameGeneration);
        // The image of a page in the first extent's second block.
        int damaged = SnapshotFormat.PagesPerBlock + 7;
        file[file.AsSpan().IndexOf(Image(0, damaged))] ^= 1;
        File.WriteAllBytes(path, file);
        using var pages = new OldPages(Path.GetDirectoryName(path)!, NullLogger.Instance);
        pages.Follow(View);
        Assert.True(pages.Has(new SegmentId(4), 0) && pages.Has(new SegmentId(4), 1));
        Assert.False(pages.Has(new SegmentId(4), 2) || pages.Has(new SegmentId(5), 0));
        using var wake = new WakeEvent();
        var read = new OldRead(wake);
        int found = 0;
        foreach (uint extent in new uint[] { 1, 0 })
        {
            for (int first = 0; first < 3 * Pages; first += OldRead.PagesMax)
            {
                int[] known =
                [
                    .. Enumerable
                        .Range(0, OldRead.PagesMax)
                        .Select(i =>
                            Enumerable.Range(0, Pages).FirstOrDefault(index => PageOf(extent, index) == first + i, -1)
                        ),
                ];
                // Of every fifth page the lead has another version.
                for (int i = 0; i < known.Length; i++)
                    read.Versions[i] =
                        known[i] < 0 ? new PageVersion(1, 1)
                        : known[i] % 5 == 0 ? new PageVersion(99, 1)
                        : VersionOf(extent, known[i]);
                Assert.True(
                    read.TryBegin(pages, 4, (extent * (ulong)Layout.PagesPerExtent) + (ulong)first, ulong.MaxValue)
                );
                Assert.True(SpinWait.SpinUntil(() => !read.UnderWay, Eventually.Patience), "nobody reads");
                for (int i = 0; i < known.Length; i++)
                {
                    bool good = known[i] >= 0 && known[i] % 5 != 0 && (extent, known[i]) != (0u, damaged);
                    Assert.Equal(good ? VersionOf(extent, known[i]) : default, read.Found[i]);
                    if (!good)
                        continue;
                    Assert.True(read.Images(i, 1).SequenceEqual(Image(extent, known[i])));
                    found++;
                }
            }
        }
        Assert.Equal((2 * (Pages - ((Pages + 4) / 5))) - 1, found);
    }

    [Fact]
    public void Files_of_another_generation_or_without_an_end_are_none()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.File("a" + SnapshotFiles.Extension);
        foreach (
            byte[] file in new[]
            {
                Make(View.FrameGeneration + 1),
                Make(View.FrameGeneration)[..^SnapshotFormat.Block],
                new byte[100],
            }
        )
        {
            File.WriteAllBytes(path, file);
            using var pages = new OldPages(Path.GetDirectoryName(path)!, NullLogger.Instance);
            pages.Follow(View);
            Assert.False(pages.Has(new SegmentId(4), 0));
        }
    }

    private static byte[] Make(uint generation)
    {
        var file = new List<byte>(
            SnapshotFormat.WriteHeader(
                new SnapshotHeader(View.ClusterId, 9, "name", 5, 7, "silo", 64, [], [], [], generation)
            )
        );
        byte[] block = new byte[SnapshotPlace.BlockBytes];
        var extents = new List<SnapshotExtent>();
        foreach (uint extent in new uint[] { 0, 1 })
        {
            for (int number = 0; number < Blocks; number++)
            {
                int[] indexes =
                [
                    .. Enumerable
                        .Range(number * SnapshotFormat.PagesPerBlock, SnapshotFormat.PagesPerBlock)
                        .Where(static index => index < Pages),
                ];
                for (int i = 0; i < indexes.Length; i++)
                    Image(extent, indexes[i]).CopyTo(block, SnapshotFormat.Block + (i * Layout.PageSize));
                var about = new SnapshotBlock(9, new SegmentId(4), extent, default, (uint)number);
                int length = SnapshotFormat.SealBlock(
                    block,
                    about,
                    [.. indexes.Select(index => (ushort)PageOf(extent, index))],
                    [.. indexes.Select(index => VersionOf(extent, index))]
                );
                file.AddRange(block.AsSpan(0, length));
            }
            extents.Add(new SnapshotExtent(new SegmentId(4), extent, Blocks));
        }
        file.AddRange(SnapshotFormat.WriteFooter(9, extents));
        return [.. file];
    }

    private static byte[] Image(uint extent, int index)
    {
        byte[] image = new byte[Layout.PageSize];
        new Random((int)(extent * 1000) + index).NextBytes(image);
        return image;
    }
}
