namespace Rum.FastPath.Server;

/// <summary>
/// The results of one operation on several engines. The last to finish ends the task on its own thread, so a simulated
/// run does not depend on the thread pool.
/// </summary>
internal sealed class JointResult<T>(int engines)
{
    private readonly TaskCompletionSource<T[]> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly T[] _results = new T[engines];
    private int _left = engines;

    public Task<T[]> Task => _done.Task;

    public void Set(int engine, T result)
    {
        _results[engine] = result;
        if (Interlocked.Decrement(ref _left) == 0)
            _done.TrySetResult(_results);
    }

    public void Fail(Exception error) => _done.TrySetException(error);
}
