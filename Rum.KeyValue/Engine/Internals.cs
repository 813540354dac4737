using System.Reflection;
using System.Runtime.CompilerServices;
using Garnet.server;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>Members that the engine's objects don't make public. Check their users at each upgrade.</summary>
internal static class Internals
{
    public const BindingFlags Members = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;

    public static object Field(object owner, string name) => owner.GetType().GetField(name, Members)!.GetValue(owner)!;

    public static void Set(object owner, string name, object value) =>
        owner.GetType().GetField(name, Members)!.SetValue(owner, value);

    /// <summary>A type of the engine's store.</summary>
    public static Type TypeOf(string name) =>
        typeof(LightEpoch).Assembly.GetType($"Tsavorite.core.{name}", throwOnError: true)!;

    /// <summary>The generic method of that name that has so many parameters.</summary>
    public static MethodInfo Method(object owner, string name, int parameters, params Type[] typeArguments) =>
        owner
            .GetType()
            .GetMethods(Members)
            .Single(one => one.Name == name && one.GetParameters().Length == parameters)
            .MakeGenericMethod(typeArguments);

    /// <summary>What keeps the pages of a database's log.</summary>
    public static object AllocatorOf(GarnetDatabase database) => Field(database.Store, "hlogBase");

    /// <summary>Where the records of a database's log are saved.</summary>
    public static SiloDevice DeviceOf(GarnetDatabase database) => (SiloDevice)Field(AllocatorOf(database), "device");

    /// <summary>Where its collections and large values are.</summary>
    public static SiloDevice ObjectsOf(GarnetDatabase database) =>
        (SiloDevice)Field(AllocatorOf(database), "objectLogDevice");

    /// <summary>Finds a record in an allocator's memory by its address.</summary>
    public static Func<long, LogRecord> RecordsOf(object allocator) =>
        allocator
            .GetType()
            .GetMethod("CreateLogRecord", Members, [typeof(long)])!
            .CreateDelegate<Func<long, LogRecord>>(allocator);

    /// <summary>Who holds it may look at records in memory, of the log and of the read cache.</summary>
    public static LightEpoch EpochOf(GarnetDatabase database) => (LightEpoch)Field(AllocatorOf(database), "epoch");

    /// <summary>
    /// Takes room at the log's end, and leaves it zero: the engine passes over that like the end of any page. Returns
    /// its address.
    /// </summary>
    public static long TakeRoom(GarnetDatabase database, long bytes)
    {
        object allocator = AllocatorOf(database);
        LightEpoch epoch = EpochOf(database);
        bool isResumed = epoch.ResumeIfNotProtected();
        try
        {
            object[] arguments = [(int)bytes, 0L];
            allocator
                .GetType()
                .GetMethod("TryAllocateRetryNow", [typeof(int), typeof(long).MakeByRefType()])!
                .Invoke(allocator, arguments);
            return (long)arguments[1];
        }
        finally
        {
            if (isResumed)
                epoch.Suspend();
        }
    }

    /// <summary>Within a step of a checkpoint: the next one waits for a task, too.</summary>
    public static void Await(StateMachineDriver steps, Task task) =>
        typeof(StateMachineDriver)
            .GetMethod("AddToWaitingList", Members)!
            .Invoke(steps, [task, Enum.Parse(TypeOf("StateMachineTaskType"), "FoldOverSMTaskHybridLogFlushed")]);

    /// <summary>While the index is being saved: from which address on a start adds records to it.</summary>
    public static void SetIndexStart(GarnetDatabase database, long address)
    {
        object checkpoint = Field(database.Store, "_indexCheckpoint"),
            info = Field(checkpoint, "info");
        Set(info, "startLogicalAddress", address);
        Set(checkpoint, "info", info);
        Set(database.Store, "_indexCheckpoint", checkpoint);
    }

    /// <summary>Whether the index still says what it said when the entry was looked up.</summary>
    public static bool IsCurrent(ref HashEntryInfo entry) => AddressThen(ref entry) == AddressNow(ref entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Address")]
    private static extern long AddressThen(ref HashEntryInfo entry);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_CurrentAddress")]
    private static extern long AddressNow(ref HashEntryInfo entry);
}
