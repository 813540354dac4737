using System.Security.Cryptography;
using System.Text;
using Rum.S3.Bodies;

namespace Rum.Tests;

/// <summary>The sums that objects are known by and requests are signed with.</summary>
public sealed class BodySumsTests
{
    [Theory]
    [InlineData("", "d41d8cd98f00b204e9800998ecf8427e")]
    [InlineData("abc", "900150983cd24fb0d6963f7d28e17f72")]
    [InlineData("message digest", "f96b697d7cb7938d525a2f31aaf161d0")]
    [InlineData(
        "12345678901234567890123456789012345678901234567890123456789012345678901234567890",
        "57edf4a22be3c955ac49da2e2107b67a"
    )]
    public void Sums_are_those_of_the_standard(string text, string md5)
    {
        Needs.Cpu("sha_ni", "ssse3", "sse4_1");
        Assert.True(BodySums.Works);
        var sums = new BodySums();
        sums.Append(Encoding.ASCII.GetBytes(text));
        Assert.Equal(md5, Convert.ToHexStringLower(sums.End().Md5));
    }

    [Fact]
    public void Sums_are_the_systems_however_the_bytes_come()
    {
        Needs.Cpu("sha_ni", "ssse3", "sse4_1");
        Assert.True(BodySums.Works);
        var random = new Random(5);
        byte[] bytes = new byte[100_000];
        random.NextBytes(bytes);
        for (int turn = 0; turn < 1000; turn++)
        {
            // Each length of a last block, and longer ones.
            int length = turn < 300 ? turn : random.Next(bytes.Length);
            int cutMax = 1 << random.Next(1, 18);
            var sums = new BodySums();
            for (int at = 0, more; at < length; at += more)
            {
                more = Math.Min(random.Next(cutMax), length - at);
                sums.Append(bytes.AsSpan(at, more));
            }
            (byte[] md5, byte[] sha256) = sums.End();
            Assert.Equal(MD5.HashData(bytes.AsSpan(0, length)), md5);
            Assert.Equal(SHA256.HashData(bytes.AsSpan(0, length)), sha256);
        }
    }
}
