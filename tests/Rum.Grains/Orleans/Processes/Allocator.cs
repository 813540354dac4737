using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Grains.Tests.Processes;

/// <summary>A session that makes and frees named segments over UDP, as librum.so does, until it is disposed.</summary>
internal sealed class Allocator : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly RemoteCouncil _council;
    private readonly Task _working;
    private int _rounds;

    public Allocator(TestCluster cluster)
    {
        _council = cluster.Council();
        _working = Task.Run(WorkAsync);
    }

    /// <summary>Waits for more rounds; throws if a command has failed.</summary>
    public async Task GoesOnAsync()
    {
        int goal = Volatile.Read(ref _rounds) + 5;
        await Eventually.Async(() => Volatile.Read(ref _rounds) >= goal || _working.IsCompleted, "more allocations");
        if (_working.IsCompleted)
            await _working;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _working;
        _council.Dispose();
    }

    // A command that took effect twice would be refused: the name exists, or the segment does not.
    private async Task WorkAsync()
    {
        SessionId session = await TestCluster.OpenSessionAsync(_council, leaseMs: 600_000);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (uint counter = 0; !_stop.IsCancellationRequested && await pace.WaitForNextTickAsync(); )
        {
            UInt128 key = SegmentKey.FromName($"{session} {counter}").Value;
            var made = (SegmentResult)
                await TestCluster.DecideAsync(
                    _council,
                    new RequestId(session, 0, ++counter),
                    new Allocate(session, key, 4096, 1, SegmentFlags.None, default)
                );
            await TestCluster.DecideAsync(
                _council,
                new RequestId(session, 0, ++counter),
                new Free(session, made.Segment, UInt128.Zero)
            );
            Interlocked.Increment(ref _rounds);
        }
    }
}
