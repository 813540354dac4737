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
    private const int SamplesPerDecision = 8;

    private static readonly TimeSpan s_samplePeriod = TimeSpan.FromMilliseconds(40);

    private readonly Lock _gate = new();
    private readonly Queue<TaskCompletionSource> _waiting = new();
    private readonly PeriodicTimer _timer = new(s_samplePeriod);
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

    // The fourth field is "runnable/all", and counts this thread.
    private static int OtherRunnableThreads() =>
        int.Parse(File.ReadAllText("/proc/loadavg").Split(' ', '/')[3], CultureInfo.InvariantCulture) - 1;

    private async Task FollowLoadAsync()
    {
        for (int samples = 1, runnable = 0; await _timer.WaitForNextTickAsync(); samples++)
        {
            runnable += OtherRunnableThreads();
            if (samples < SamplesPerDecision)
                continue;
            bool hasRoom = runnable < (Environment.ProcessorCount + 1) * samples;
            lock (_gate)
            {
                _allowed = hasRoom ? _running + 1 : Math.Max(1, _running - 1);
                Admit();
            }
            (samples, runnable) = (0, 0);
        }
    }

    private void Admit()
    {
        for (; _running < _allowed && _waiting.TryDequeue(out TaskCompletionSource? turn); _running++)
            turn.SetResult();
    }
}
