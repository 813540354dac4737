using Rum.Silo.Control;

namespace Rum.Cluster.Tests.Configuration;

public sealed class SpareMemoryTests
{
    private const long Machine = 16_000,
        Capacity = 12_000;

    private readonly SpareMemory _spare = new(Capacity);
    private long _nowMs;

    [Fact]
    public void It_never_promises_too_much_ignores_short_lulls_and_returns_to_the_capacity()
    {
        var random = new Random(1);
        for (int second = 0; second < 1000; second++)
        {
            long before = _spare.Bytes,
                others = second % 25 == 0 ? 9000 + random.Next(400) : random.Next(9000);
            Observe(others, held: random.NextInt64(before));
            Assert.InRange(_spare.Bytes, 5000, Math.Min(before, Machine - others));
        }
        for (int second = 0; second < 62; second++)
            Observe(others: 0, held: 0);
        Assert.Equal(Capacity, _spare.Bytes);
    }

    [Theory]
    [InlineData(8000)]
    [InlineData(50_000)]
    public void Memory_that_a_job_takes_does_not_return_while_it_runs(long demand)
    {
        long job = 0;
        for (int second = 0; second < 1000; second++)
        {
            long held = _spare.Bytes;
            job = Math.Min(demand, Machine - held);
            Observe(job, held);
            Assert.InRange(_spare.Bytes, 0, held);
        }
        Assert.Equal(Math.Min(demand, Machine), job);
    }

    private void Observe(long others, long held) =>
        _spare.Observe(_nowMs += 1000, Machine, Machine - others - held, held);
}
