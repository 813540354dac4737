using System.Diagnostics;
using System.Globalization;
using Xunit.v3;

namespace Rum.Tests;

/// <summary>
/// An assembly fixture that runs several tests of its module at a time only while the CPUs have room. A test that waits
/// for a CPU costs up to twice as much, because its silos, writers and browsers keep working meanwhile. No fixed number
/// of threads fits, since some tests use every CPU and others wait for a timeout. One test may always run.
/// </summary>
public sealed class TestPacer : INotifyTestLifecycleAsync, IDisposable
{
    // A tick is 10 ms of one CPU.
    private const int SpareTicksMin = 2;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(300);

    // Work at a low priority, such as the linters in CI, yields to the tests, unless they have a low priority too.
    private static readonly bool s_niceIsSpare =
        Process.GetCurrentProcess().PriorityClass
        is not (ProcessPriorityClass.BelowNormal or ProcessPriorityClass.Idle);

    private readonly Lock _gate = new();
    private readonly Queue<TaskCompletionSource> _waiting = new();
    private readonly PeriodicTimer _timer = new(s_period);
    private int _running,
        _allowed = 1;

    public TestPacer() => _ = Task.Run(FollowLoadAsync);

    public ValueTask OnTestStartingAsync(IXunitTest test)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.Enqueue(turn);
            Admit();
        }
        return new ValueTask(turn.Task);
    }

    public ValueTask OnTestFinishedAsync(IXunitTest test)
    {
        lock (_gate)
        {
            _running--;
            Admit();
        }
        return default;
    }

    public void Dispose() => _timer.Dispose();

    // The first line is "cpu user nice system idle iowait ...", in ticks since the boot.
    private static long SpareTicks()
    {
        string[] fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return (s_niceIsSpare ? Ticks(2) : 0) + Ticks(4) + Ticks(5);

        long Ticks(int field) => long.Parse(fields[field], CultureInfo.InvariantCulture);
    }

    private async Task FollowLoadAsync()
    {
        for (long before = SpareTicks(), now; await _timer.WaitForNextTickAsync(); before = now)
        {
            now = SpareTicks();
            lock (_gate)
            {
                _allowed = now - before >= SpareTicksMin ? _running + 1 : Math.Max(1, _running - 1);
                Admit();
            }
        }
    }

    private void Admit()
    {
        for (; _running < _allowed && _waiting.TryDequeue(out TaskCompletionSource? turn); _running++)
            turn.SetResult();
    }
}
