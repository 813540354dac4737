using Rum.FastPath.Linux;

namespace Rum.Transport.Tests.Linux;

public sealed class CpuYieldsTests
{
    [Theory]
    [InlineData(250, 900, false), InlineData(250, 1_500, true)]
    [InlineData(2_400, 3_000, false), InlineData(2_400, 7_000, true)]
    [InlineData(20_000, 20_000, true)]
    public void A_yield_counts_as_taken_if_it_is_much_longer_than_the_shortest(long firstNs, long tookNs, bool isTaken)
    {
        var yields = new CpuYields();
        yields.Note(firstNs);
        yields.Note(tookNs);
        Assert.Equal(isTaken, yields.WasTaken);
    }
}
