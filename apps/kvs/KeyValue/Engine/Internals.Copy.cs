using System.Reflection;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>The engine's way to copy a record to the end of its log if it is the last of its key.</summary>
internal static partial class Internals
{
    private delegate Status CopyIfLast<TFunctions>(
        TFunctions functions,
        in ITsavoriteScanIterator record,
        long address,
        long nextAddress,
        long maxAddress
    );

    /// <summary>Makes what locks keys for ordinary sessions.</summary>
    public static object NewLocker() => Activator.CreateInstance(Copy.Locker)!;

    /// <summary>
    /// What copies a record under a <see cref="CopyLocker{TFunctions, TAllocator}"/>, and what waits.
    /// </summary>
    public static (Func<ITsavoriteScanIterator, Status> Copy, Action Complete) CopyingOf(
        GarnetDatabase database,
        EngineScanSession session
    ) =>
        ((Func<ITsavoriteScanIterator, Status>, Action))
            typeof(Internals)
                .GetMethod(nameof(BindCopying), BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(Copy.Functions)
                .Invoke(null, [database, session])!;

    /// <summary>Whether a copy has failed that had to wait for the silos.</summary>
    public static bool HasFaults(EngineScanSession session) =>
        Copy.Faults.GetValue(Copy.Context.GetValue(session)) is not 0L;

    private static (Func<ITsavoriteScanIterator, Status>, Action) BindCopying<TFunctions>(
        GarnetDatabase database,
        EngineScanSession session
    )
    {
        var functions = (TFunctions)Activator.CreateInstance(typeof(TFunctions), session)!;
        LightEpoch epoch = EpochOf(database);
        var resume = Copy.Resume.CreateDelegate<Action<TFunctions>>(session);
        var complete = Copy.Complete.CreateDelegate<Func<TFunctions, bool, bool, bool>>(session);
        var copy = Copy.ToTail.CreateDelegate<CopyIfLast<TFunctions>>(database.Store);
        return (CopyOne, () => complete(functions, true, false));

        Status CopyOne(ITsavoriteScanIterator record)
        {
            resume(functions);
            try
            {
                return copy(functions, in record, record.CurrentAddress, record.NextAddress, long.MaxValue);
            }
            finally
            {
                epoch.Suspend();
            }
        }
    }

    private static class Copy
    {
        private static readonly Type[] s_types = typeof(EngineScanSession).GenericTypeArguments;

        // The session's own type arguments, with the locker in front of the store's two.
        internal static readonly Type Functions = TypeOf("SessionFunctionsWrapper`8")
                .MakeGenericType([
                    .. s_types[..^2],
                    typeof(CopyLocker<EngineFunctions, EngineAllocator>),
                    .. s_types[^2..],
                ]),
            Locker = TypeOf("BasicSessionLocker`2").MakeGenericType(s_types[^2..]);

        internal static readonly FieldInfo Context = FieldOf(typeof(EngineScanSession), "ctx"),
            Faults = FieldOf(Context.FieldType, "faultedPendingCount", typeof(long));

        internal static readonly MethodInfo Resume = MethodOf(typeof(EngineScanSession), "UnsafeResumeThread", 1)
                .MakeGenericMethod(Functions),
            Complete = MethodOf(typeof(EngineScanSession), "CompletePending", 3).MakeGenericMethod(Functions),
            ToTail = MethodOf(typeof(EngineStore), "CompactionConditionalCopyToTail", 5)
                .MakeGenericMethod([.. s_types[1..4], Functions, typeof(ITsavoriteScanIterator)]);
    }
}
