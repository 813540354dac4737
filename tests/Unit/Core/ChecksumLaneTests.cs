using System.Numerics;
using Rum.Core.Wire;

namespace Rum.Tests.Unit.Core;

public sealed class ChecksumLaneTests
{
    [Fact]
    public void Long_input_has_the_sum_of_its_bytes_taken_one_by_one()
    {
        var random = new Random(1);
        byte[] bytes = new byte[20_000];
        random.NextBytes(bytes);
        foreach (
            int length in (int[])[4095, 4096, 4097, 8192, .. Enumerable.Range(0, 50).Select(_ => random.Next(19_000))]
        )
        {
            uint seed = (uint)random.Next();
            byte[] part = bytes.AsSpan(random.Next(16), length).ToArray();
            Assert.Equal(~part.Aggregate(~seed, BitOperations.Crc32C), Checksum.Crc(seed, part));
        }
    }
}
