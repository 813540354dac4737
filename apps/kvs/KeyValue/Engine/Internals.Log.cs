using System.Reflection;
using System.Runtime.CompilerServices;
using Garnet.server;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>The pages and records of a log or a read cache.</summary>
internal static partial class Internals
{
    /// <summary>What keeps the pages of a log or a read cache.</summary>
    public static EnginePages PagesOf(EngineLogAccessor log) => (EnginePages)Log.Pages.GetValue(log)!;

    /// <summary>Where the records of a database's log are saved.</summary>
    public static SiloDevice DeviceOf(GarnetDatabase database) => (SiloDevice)Log.Device.GetValue(PagesOf(database))!;

    /// <summary>Where its collections and large values are.</summary>
    public static SiloDevice ObjectsOf(GarnetDatabase database) => (SiloDevice)Log.Objects.GetValue(PagesOf(database))!;

    /// <summary>Finds a record in memory by its address.</summary>
    public static Func<long, LogRecord> RecordsOf(EngineLogAccessor log) =>
        Log.RecordAt.CreateDelegate<Func<long, LogRecord>>(PagesOf(log));

    /// <summary>Who holds it may look at records in memory, of the log and of the read cache.</summary>
    public static LightEpoch EpochOf(GarnetDatabase database) => (LightEpoch)Log.Epoch.GetValue(PagesOf(database))!;

    /// <summary>
    /// Takes room at the log's end, and leaves it zero: the engine passes over that like the end of any page. Returns
    /// its address.
    /// </summary>
    public static long TakeRoom(GarnetDatabase database, long bytes)
    {
        LightEpoch epoch = EpochOf(database);
        bool isResumed = epoch.ResumeIfNotProtected();
        try
        {
            PagesOf(database).TryAllocateRetryNow((int)bytes, out long address);
            return address;
        }
        finally
        {
            if (isResumed)
                epoch.Suspend();
        }
    }

    /// <summary>The observer of what a database's log saves.</summary>
    public static object ObserverOf(GarnetDatabase database) => Log.Observer.GetValue(PagesOf(database))!;

    /// <summary>Has an action called whenever more of a database's log is saved.</summary>
    public static void OnSaved(GarnetDatabase database, Action<CommitInfo> saved) =>
        Log.Saved.SetValue(PagesOf(database), saved);

    /// <summary>What an append-only log does whenever more of it is saved.</summary>
    public static Action<CommitInfo> SavedHandlerOf(TsavoriteLog log) =>
        (Action<CommitInfo>)Log.AppendSaved.GetValue(Log.AppendPages.GetValue(log))!;

    /// <summary>Replaces that.</summary>
    public static void SetSavedHandler(TsavoriteLog log, Action<CommitInfo> saved) =>
        Log.AppendSaved.SetValue(Log.AppendPages.GetValue(log), saved);

    /// <summary>Where an append-only log is saved.</summary>
    public static SiloDevice DeviceOf(TsavoriteLog log) =>
        (SiloDevice)Log.AppendDevice.GetValue(Log.AppendPages.GetValue(log))!;

    /// <summary>What admits the commits of an append-only log.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "commitPolicy")]
    public static extern ref LogCommitPolicy PolicyOf(TsavoriteLog log);

    /// <summary>Whether the pages between two addresses in memory have ever held an object.</summary>
    public static bool HasObjects(GarnetDatabase database, long from, long until)
    {
        Func<long, LogRecord> recordAt = RecordsOf(database.Store.Log);
        long pageBytes = database.Store.Log.PageSizeBytes;
        for (long page = from & -pageBytes; page < until; page += pageBytes)
        {
            if (HasObjects(recordAt(page)))
                return true;
        }
        return false;
    }

    /// <summary>The same for the page of a record.</summary>
    public static bool HasObjects(LogRecord onPage) => !IsEmpty(onPage.ObjectIdMap);

    /// <summary>The addresses of the records of a write.</summary>
    public static (long From, long Until) RangeOf(PageAsyncFlushResult<Empty> flush) =>
        (Flush<Empty>.From(flush), Flush<Empty>.Until(flush));

    /// <summary>Frees the memory of records before the head. As an action of the epoch.</summary>
    public static void Close(GarnetDatabase database, long until) => Log.Close.Invoke(PagesOf(database), [until]);

    /// <summary>Keeps the engine from saving records ahead of their eviction.</summary>
    public static void KeepAllMutable(EngineLogAccessor log) => Log.Mutable.SetValue(PagesOf(log), 1.0);

    /// <summary>Replaces what takes evicted records of the read cache out of the index.</summary>
    public static void WrapEviction(GarnetDatabase database, Func<Action<long, long>, Action<long, long>> wrap)
    {
        EnginePages cache = PagesOf(database.Store.ReadCache);
        Log.Evict.SetValue(cache, wrap((Action<long, long>)Log.Evict.GetValue(cache)!));
    }

    /// <summary>Sets the size of the segments in the file of objects, as a power of two.</summary>
    public static void SetObjectSegmentBits(GarnetDatabase database, int bits) =>
        SetWithin(PagesOf(database), [Log.ObjectTail, Log.SegmentBits], bits);

    /// <summary>During recovery: frees a page's memory, if it has any.</summary>
    public static void EvictPage(GarnetDatabase database, long page)
    {
        if (Log.IsAllocated.Invoke(PagesOf(database), [(int)(page % database.Store.Log.BufferSize)]) is true)
            Log.EvictPage.Invoke(PagesOf(database), [page]);
    }

    /// <summary>During recovery: gives a page and the next one memory.</summary>
    public static void AllocatePages(GarnetDatabase database, long page) =>
        Log.Allocate.Invoke(PagesOf(database), [page]);

    /// <summary>Of a saved record: where its objects are in their file, and their lengths.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "GetObjectLogRecordStartPositionAndLengths")]
    public static extern ulong SavedObjectsOf(ref LogRecord record, out int keyBytes, out ulong valueBytes);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsEmpty")]
    private static extern bool IsEmpty(ObjectIdMap objects);

    private static EnginePages PagesOf(GarnetDatabase database) => PagesOf(database.Store.Log);

    private static class Log
    {
        private static readonly Type s_withObjects = TypeOf("ObjectAllocatorImpl`1")
            .MakeGenericType(typeof(EngineFunctions));

        internal static readonly FieldInfo Pages = FieldOf(typeof(EngineLogAccessor), "allocatorBase"),
            Device = FieldOf(typeof(EnginePages), "device", typeof(IDevice)),
            Epoch = FieldOf(typeof(EnginePages), "epoch", typeof(LightEpoch)),
            Observer = FieldOf(typeof(EnginePages), "onReadOnlyObserver"),
            Saved = FieldOf(typeof(EnginePages), "FlushCallback", typeof(Action<CommitInfo>)),
            AppendPages = FieldOf(typeof(TsavoriteLog), "allocator"),
            AppendSaved = FieldOf(AppendPages.FieldType.BaseType!, "FlushCallback", typeof(Action<CommitInfo>)),
            AppendDevice = FieldOf(AppendPages.FieldType.BaseType!, "device", typeof(IDevice)),
            Evict = FieldOf(typeof(EnginePages), "EvictCallback", typeof(Action<long, long>)),
            Mutable = FieldOf(typeof(EnginePages), "logMutableFraction", typeof(double)),
            Objects = FieldOf(s_withObjects, "objectLogDevice", typeof(IDevice)),
            ObjectTail = FieldOf(s_withObjects, "objectLogTail"),
            SegmentBits = FieldOf(ObjectTail.FieldType, "SegmentSizeBits", typeof(int));

        internal static readonly MethodInfo RecordAt = MethodOf(s_withObjects, "CreateLogRecord", 1),
            Close = MethodOf(typeof(EnginePages), "OnPagesClosed", 1),
            IsAllocated = MethodOf(typeof(EnginePages), "IsAllocated", 1),
            EvictPage = MethodOf(typeof(EnginePages), "EvictPageForRecovery", 1),
            Allocate = MethodOf(typeof(EnginePages), "AllocateCurrentAndNextPage", 1);
    }

    private static class Flush<T>
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "fromAddress")]
        public static extern ref long From(PageAsyncFlushResult<T> flush);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "untilAddress")]
        public static extern ref long Until(PageAsyncFlushResult<T> flush);
    }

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
