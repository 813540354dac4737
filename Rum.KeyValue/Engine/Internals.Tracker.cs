using System.Reflection;

namespace Rum.KeyValue.Engine;

/// <summary>The task with which the engine's size tracker trims a log.</summary>
internal static partial class Internals
{
    /// <summary>That task; null before its start.</summary>
    public static Task? TaskOf(EngineTracker tracker) => (Task?)Tracker.Task.GetValue(tracker);

    /// <summary>Has a stopped tracker take another task for its own, and for running.</summary>
    public static void Replace(EngineTracker tracker, Task task)
    {
        // Of the tracker's RunState.
        const int Running = 1;
        SetWithin(tracker, [Tracker.Event, Tracker.Semaphore], new SemaphoreSlim(0));
        Tracker.Task.SetValue(tracker, task);
        Tracker.State.SetValue(tracker, Running);
    }

    /// <summary>
    /// Lets the engine wake the task again. It then releases the returned semaphore for good, and makes another.
    /// </summary>
    public static SemaphoreSlim Rearm(EngineTracker tracker)
    {
        var wake = (SemaphoreSlim)Tracker.Semaphore.GetValue(Tracker.Event.GetValue(tracker))!;
        Tracker.Pending.SetValue(tracker, 0);
        Interlocked.MemoryBarrier();
        return wake;
    }

    private static class Tracker
    {
        internal static readonly FieldInfo Task = FieldOf(typeof(EngineTracker), "resizerTask", typeof(Task)),
            State = FieldOf(typeof(EngineTracker), "runState", typeof(int)),
            Pending = FieldOf(typeof(EngineTracker), "resizePending", typeof(int)),
            Event = FieldOf(typeof(EngineTracker), "resizeTaskEvent"),
            Semaphore = FieldOf(Event.FieldType, "semaphore", typeof(SemaphoreSlim));
    }
}
