using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo;
using Rum.Silo.Control;

namespace Rum.Cluster.Tests.Council;

public sealed class ClusterClockTests
{
    private const long HourMs = 3_600_000;

    private readonly List<(Machine Machine, ClusterClock Clock)> _silos = [];
    private long _nowMs = 1_800_000_000_000;

    [Theory]
    [InlineData(2, 2)]
    [InlineData(2, -2)]
    [InlineData(3, 2)]
    [InlineData(3, -2)]
    public async Task A_silo_that_joins_with_a_wrong_clock_takes_the_clusters_time(int silos, int hours)
    {
        for (int silo = 1; silo < silos; silo++)
            Start(0);
        Start(hours * HourMs);
        await AllHaveAsync(errorMs: 0);

        // It keeps that time when the others are gone.
        _silos.SkipLast(1).ToList().ForEach(static silo => silo.Machine.IsReachable = false);
        _nowMs += HourMs;
        Assert.Equal(0, await ErrorMsAsync(_silos[^1].Clock));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Setting_one_clock_has_no_effect_and_setting_all_has(int silos)
    {
        for (int silo = 0; silo < silos; silo++)
            Start(0);
        await AllHaveAsync(errorMs: 0);
        _silos[0].Machine.ErrorMs = HourMs;
        Assert.Equal(_nowMs, _silos[0].Clock.GetUtcNow().ToUnixTimeMilliseconds());
        await AllHaveAsync(errorMs: 0);
        _silos.ForEach(static silo => silo.Machine.ErrorMs = HourMs);
        await AllHaveAsync(HourMs);
    }

    [Fact]
    public async Task A_new_silo_has_no_time_until_others_answer()
    {
        Start(0);
        Start(HourMs);
        _silos[0].Machine.IsReachable = false;
        Assert.False(await _silos[1].Clock.TrySetAsync());
        _silos[0].Machine.IsReachable = true;
        await AllHaveAsync(errorMs: 0);
    }

    [Fact]
    public async Task Among_older_silos_it_uses_its_own_clock()
    {
        Task<CouncilAnswer?> refusal = Task.FromResult<CouncilAnswer?>(new(RumError.InvalidArgument, "", 0, 0));
        Assert.Equal(0, await ErrorMsAsync(new(new Machine(this), () => new(2, [refusal, refusal]))));
    }

    [Fact]
    public void A_process_has_not_started_after_a_time_that_it_recorded()
    {
        var machine = new Machine(this);
        var start = new StartTime(machine);
        long first = start.EarliestMs();
        foreach (long errorMs in (long[])[-HourMs, HourMs])
        {
            (machine.ErrorMs, _nowMs) = (errorMs, _nowMs + 5000);
            Assert.Equal(first - HourMs, start.EarliestMs());
        }
    }

    private static CouncilAnswer? Sent(ClockReading reading)
    {
        byte[] bytes = new byte[100];
        int length = AnswerCodec.Encode(bytes, new ClockAnswer(reading));
        Assert.True(AnswerCodec.TryDecode(bytes.AsSpan(0, length), out CouncilAnswer? answer));
        return answer;
    }

    private void Start(long errorMs)
    {
        _nowMs += 1000;
        var machine = new Machine(this) { ErrorMs = errorMs };
        _silos.Add((machine, new(machine, Ask)));

        ClockPeers Ask() =>
            new(
                Majority: 2,
                [
                    .. from silo in _silos
                    where silo.Machine != machine
                    select Task.FromResult(silo.Machine.IsReachable ? Sent(silo.Clock.Reading) : null),
                ]
            );
    }

    private async Task<long> ErrorMsAsync(ClusterClock clock)
    {
        Assert.True(await clock.TrySetAsync());
        return clock.GetUtcNow().ToUnixTimeMilliseconds() - _nowMs;
    }

    private async Task AllHaveAsync(long errorMs)
    {
        // A comparison may be under way.
        foreach ((_, ClusterClock clock) in Enumerable.Reverse(_silos))
            await clock.TrySetAsync();
        _nowMs += 60_000;
        foreach ((_, ClusterClock clock) in Enumerable.Reverse(_silos))
            Assert.Equal(errorMs, await ErrorMsAsync(clock));
    }

    private sealed class Machine(ClusterClockTests world) : TimeProvider
    {
        public long ErrorMs { get; set; }

        public bool IsReachable { get; set; } = true;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => world._nowMs;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(world._nowMs + ErrorMs);
    }
}
