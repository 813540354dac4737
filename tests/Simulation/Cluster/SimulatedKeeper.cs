using Microsoft.Extensions.Logging;
using Rum.FastPath.Client;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>What makes snapshots in a silo, as it is, and the turns that a cut's thread would take.</summary>
internal sealed class SimulatedKeeper
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private readonly SnapshotPost _post;
    private readonly MachineClock _clock;
    private readonly World _world;
    private (CutCaller Caller, TaskCompletionSource<string?> Ended)? _step;

    public SimulatedKeeper(
        World world,
        SiloMachine machine,
        ICouncil council,
        PageServer server,
        Membership membership,
        ILogger log
    )
    {
        (_world, _post, _clock) = (world, machine.Snapshots!, machine.Clock);
        var drive = new SnapshotDrive(
            machine.Clock,
            () => (ulong)world.Random.NextInt64(),
            world.Seals(new LastingDriver(_post.Cuts), false),
            EndAsync
        );
        if (machine.Recovery is { } recovery)
            drive = drive with { Disk = recovery.Disk };
        OrphanReaper = new SnapshotKeeper(
            new SnapshotOptions(_post.Directory, Every, Keep: 2),
            council,
            server,
            membership,
            log,
            drive
        );
    }

    public SnapshotKeeper OrphanReaper { get; }

    public long NextNs
    {
        get
        {
            long next = _post.Line.NextNs;
            if (_step is { } step)
                next = Math.Min(
                    next,
                    _post.Cuts.PrepareWait() ? _clock.ToWorld(step.Caller.NextDeadlineNs) : _world.NowNs
                );
            return next;
        }
    }

    public void Poll()
    {
        _post.Line.Poll();
        if (_step is not { } step || !step.Caller.TryEnd(out string? failure))
            return;
        _step = null;
        step.Ended.SetResult(failure);
    }

    private Task<string?> EndAsync(CutCaller caller)
    {
        var ended = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _step = (caller, ended);
        return ended.Task;
    }
}
