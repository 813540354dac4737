using Rum.S3.Bodies;

namespace Rum.Tests;

/// <summary>Checksums of wholes are those that a look at all their bytes finds.</summary>
public sealed class ChecksumTests
{
    [Theory]
    [InlineData("CRC32")]
    [InlineData("CRC32C")]
    [InlineData("CRC64NVME")]
    public void Parts_sums_join_to_that_of_the_whole(string algorithm)
    {
        byte[] bytes = new byte[300_000];
        new Random(4).NextBytes(bytes);
        int[] ends = [1, 1, 70_000, 70_007, 299_999, 300_000];
        var parts = ends.Select((end, i) => (from: i == 0 ? 0 : ends[i - 1], end))
            .Select(part => (Of(algorithm, bytes.AsSpan(part.from..part.end)), (long)part.end - part.from));
        Assert.Equal(Of(algorithm, bytes), JoinedChecksum.Of(algorithm, parts));
    }

    internal static string Of(string algorithm, ReadOnlySpan<byte> bytes)
    {
        using BodyChecksum checksum = BodyChecksum.Create(algorithm);
        checksum.Append(bytes);
        return checksum.End();
    }
}
