namespace Rum.Cluster.Tests.Snapshots;

/// <summary>Timers fire at once, and their times are added up.</summary>
internal sealed class InstantTime : TimeProvider
{
    public TimeSpan Waited { get; private set; }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Waited += dueTime;
        return base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
