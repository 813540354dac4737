using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>A damaged export or snapshot file is refused, or gives exactly what was saved.</summary>
[Trait("kind", "fuzz")]
public sealed class ExportFuzzTests : IDisposable
{
    private const int Block = SnapshotFormat.Block;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Damage_never_changes_what_is_read(bool fromPipe)
    {
        var random = new Random(Fuzz.Seed(fromPipe ? 1 : 2));
        byte[] good = Export(random);
        List<string> saved = await ReadAsync(good, fromPipe);
        Assert.Equal(3 + (3 * 2), saved.Count);
        int refused = 0;
        for (int round = 0; round < 1000; round++)
        {
            try
            {
                Assert.Equal(saved, await ReadAsync(Damage(good, random), fromPipe));
            }
            catch (SnapshotFileException)
            {
                refused++;
            }
        }

        Assert.InRange(refused, 500, 1000);
    }

    // Most fields are at the start of a block. A block that is lost, repeated or misplaced keeps its checksum.
    private static byte[] Damage(byte[] good, Random random)
    {
        int at = random.Next(good.Length / Block) * Block,
            other = random.Next(good.Length / Block) * Block;
        return random.Next(5) switch
        {
            0 => Fuzz.Mutate(good, random),
            1 => [.. good[..at], .. good[other..]],
            2 => [.. good[..at], .. good.AsSpan(other, Block), .. good[(at + Block)..]],
            _ => [.. good[..at], .. Fuzz.Mutate(good.AsSpan(at, 128), random), .. good[(at + 128)..]],
        };
    }

    private static byte[] Export(Random random)
    {
        SnapshotSegment[] segments =
        [
            .. from name in (string[])["a", "bb", "ccc"]
            select new SnapshotSegment(
                new((ulong)name.Length),
                SegmentKey.FromName(name).Value,
                1 << 20,
                VersionFlags.Published,
                1,
                default
            )
            {
                Tag = new(name, SegmentKind.Segment, 1),
            },
        ];
        var file = new MemoryStream();
        var encoder = new SnapshotEncoder(
            new(Guid.AllBitsSet, 1, "fuzz", 1, 1, SnapshotExporter.NoSilo, 64, segments, [default], []),
            file.Write
        );
        foreach (SnapshotSegment segment in segments)
        {
            encoder.BeginExtent(segment.Id, 0, default);
            random.NextBytes(encoder.AddPage(3, new(1, 1)));
            random.NextBytes(encoder.AddPage(9, new(1, 2)));
            encoder.EndExtent(1, []);
        }

        encoder.Finish();
        return file.ToArray();
    }

    private async Task<List<string>> ReadAsync(byte[] bytes, bool fromPipe)
    {
        var read = new List<string>();
        if (fromPipe)
        {
            using var source = new StreamRestoreSource(new MemoryStream(bytes), "pipe");
            Assert.Empty(source.Read(Take, default));
            return WithSegments(source.Header);
        }

        File.WriteAllBytes(_directory.File("1"), bytes);
        using SavedPart part = SavedPart.Open(LocalDisk.Instance, _directory.File("1"), it => _directory.File($"{it}"));
        var buffer = new PageBlock();
        foreach (BlockPlace place in part.Header.Segments.SelectMany(it => part.BlocksOf(it.Id.Value, 0)))
        {
            await part.ReadAsync(place, buffer, images: true, default);
            Take(buffer);
        }

        return WithSegments(part.Header);

        List<string> WithSegments(SnapshotHeader header) =>
            [.. read, .. header.Segments.Select(static it => $"{it} {it.Tag}")];

        void Take(PageBlock block)
        {
            for (int i = 0; i < block.About.Count; i++)
                read.Add($"{block.About} {block.PageOf(i)} {Convert.ToBase64String(block.Image(i))}");
        }
    }
}
