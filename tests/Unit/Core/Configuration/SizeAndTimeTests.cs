using FsCheck;
using FsCheck.Fluent;
using Rum.Core.Configuration;

namespace Rum.Unit.Tests.Configuration;

public sealed class SizeAndTimeTests
{
    [Theory]
    [InlineData("0", 0L)]
    [InlineData("4096", 4096L)]
    [InlineData("4K", 4096L)]
    [InlineData("512M", 512L << 20)]
    [InlineData("1GiB", 1L << 30)]
    [InlineData("1.5g", 3L << 29)]
    [InlineData(" 2 TB ", 2L << 40)]
    [InlineData("4Gi", 4L << 30)]
    [InlineData("512Ki", 512L << 10)]
    [InlineData("8388607.5T", long.MaxValue - (1L << 39) + 1)]
    [InlineData("7B", 7L)]
    [InlineData("1.3G", 1395864371L)]
    [InlineData("0.1K", 102L)]
    public void ReadsSizes(string text, long bytes)
    {
        Assert.True(ByteSize.TryParse(text, out long read));
        Assert.Equal(bytes, read);
    }

    [Theory]
    [InlineData("")]
    [InlineData(null)]
    [InlineData("G")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("4X")]
    [InlineData("4GG")]
    [InlineData("1..5G")]
    [InlineData("4i")]
    [InlineData("8388608T")]
    [InlineData("9999999999T")]
    [InlineData("999999999999999999T")]
    [InlineData("99999999999999999999999999999999999")]
    public void RefusesWhatIsNoSize(string? text) => Assert.False(ByteSize.TryParse(text, out _));

    [Fact]
    public void NumbersOfAnyLengthAreReadOrRefusedWithoutAnException()
    {
        foreach (string unit in (string[])["", "K", "Mi", "G", "TiB", "ms", "h", "d"])
        {
            for (int digits = 1; digits < 400; digits++)
            {
                string text = new string('9', digits) + unit;
                Assert.True(!ByteSize.TryParse(text, out long bytes) || (digits < 19 && bytes > 0), text);
                Assert.True(!TimeSpanText.TryParse(text, out TimeSpan time) || time <= TimeSpan.FromDays(1), text);
            }
        }
    }

    [Fact]
    public void ExactIsReadBack() =>
        Prop.ForAll(ArbMap.Default.ArbFor<long>().Filter(n => n >= 0), n =>
                ByteSize.TryParse(ByteSize.Exact(n), out long back) && back == n
            )
            .QuickCheckThrowOnFailure();

    [Theory]
    [InlineData(1L << 30, "1 GiB", "1GiB")]
    [InlineData(3L << 29, "1.5 GiB", "1536MiB")]
    [InlineData(1000L, "1000 B", "1000")]
    public void WritesSizes(long bytes, string forPeople, string exact)
    {
        Assert.Equal(forPeople, ByteSize.Format(bytes));
        Assert.Equal(exact, ByteSize.Exact(bytes));
    }

    [Theory]
    [InlineData("10s", 10_000)]
    [InlineData("10", 10_000)]
    [InlineData("250ms", 250)]
    [InlineData("2m", 120_000)]
    [InlineData("1.5s", 1500)]
    [InlineData("1d", 86_400_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("1h0m0s", 3_600_000)]
    [InlineData("2min 30sec", 150_000)]
    [InlineData("2 hours", 7_200_000)]
    [InlineData("5000us", 5)]
    public void ReadsTimes(string text, int milliseconds)
    {
        Assert.True(TimeSpanText.TryParse(text, out TimeSpan time));
        Assert.Equal(milliseconds, time.TotalMilliseconds);
        Assert.True(TimeSpanText.TryParse(TimeSpanText.Format(time), out TimeSpan back));
        Assert.Equal(time, back);
    }

    [Theory]
    [InlineData("")]
    [InlineData("soon")]
    [InlineData("-1s")]
    [InlineData("3 weeks")]
    [InlineData("90000")]
    [InlineData("1d1s")]
    [InlineData("1h30")]
    [InlineData("1 2")]
    [InlineData("1M")]
    [InlineData("1s,")]
    public void RefusesWhatIsNoTime(string text) => Assert.False(TimeSpanText.TryParse(text, out _));
}
