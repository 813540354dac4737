using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>
/// A machine's clocks. The monotonic one begins anywhere, is a little too fast or too slow, and stands still while a
/// virtual machine does; timers of programs go by it. The wall clock may be set to anything.
/// </summary>
internal sealed class MachineClock(World world, long startNs, int perMille) : TimeProvider
{
    /// <summary>The most by which a clock is wrong.</summary>
    public const int PerMilleMax = 20;

    private static readonly DateTimeOffset Born = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly List<Timer> _timers = [];
    private long _missedNs;
    private long? _stoodNs;

    public long NowNs => _stoodNs ?? (PassedNs - _missedNs);

    /// <summary>Whether it stands still, and with it all that runs on the machine.</summary>
    public bool Stands => _stoodNs != null;

    /// <summary>By how much the wall clock is wrong.</summary>
    public TimeSpan WallError { get; set; }

    public override long TimestampFrequency => 1_000_000_000;

    private long PassedNs => startNs + world.NowNs + (world.NowNs / 1000 * perMille);

    /// <summary>
    /// The simulation's time at a moment of this clock, or just after it; now, if it has come: who asks again and again
    /// must not be told of a later one each time.
    /// </summary>
    public long ToWorld(long ns) =>
        ns == long.MaxValue ? ns
        : ns <= NowNs ? world.NowNs
        : world.NowNs + ((ns - NowNs) * 1000 / (1000 + perMille)) + 1;

    public override long GetTimestamp() => NowNs;

    public override DateTimeOffset GetUtcNow() => TimeIn(world) + WallError;

    /// <summary>What a wall clock should say.</summary>
    public static DateTimeOffset TimeIn(World world) =>
        Born + TimeSpan.FromTicks(world.NowNs / TimeSpan.NanosecondsPerTick);

    /// <summary>The virtual machine is stopped.</summary>
    public void Stand() => _stoodNs = NowNs;

    /// <summary>It goes on from where it stood.</summary>
    public void Go()
    {
        if (_stoodNs is not { } stood)
            return;
        _missedNs = PassedNs - stood;
        _stoodNs = null;
        SetTimers();
    }

    /// <summary>It jumps ahead by all that it has missed.</summary>
    public void CatchUp()
    {
        if (Stands || _missedNs == 0)
            return;
        _missedNs = 0;
        SetTimers();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, world, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private void SetTimers()
    {
        foreach (Timer timer in _timers.ToArray())
            timer.Set();
    }

    /// <summary>Fires once.</summary>
    private sealed class Timer(MachineClock clock, World world, Action fire) : ITimer
    {
        private long _dueNs;
        private int _set;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Dispose();
            if (dueTime == Timeout.InfiniteTimeSpan)
                return true;
            _dueNs = clock.NowNs + (long)dueTime.TotalNanoseconds;
            clock._timers.Add(this);
            Set();
            return true;
        }

        public void Set()
        {
            int set = ++_set;
            world.After(clock.ToWorld(_dueNs) - world.NowNs, () =>
            {
                // Of a clock that stands still it is set anew when that goes on.
                if (set != _set || clock.Stands)
                    return;
                Dispose();
                fire();
            });
        }

        public void Dispose()
        {
            _set++;
            clock._timers.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
