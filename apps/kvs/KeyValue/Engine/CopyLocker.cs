using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Locks a key's bucket for a <see cref="CopySession"/> as the engine does, unless its entry in the index has changed
/// since it was looked up. Garnet 2.2.13 would try on with the old entry, and take room each time, without end.
/// </summary>
internal readonly struct CopyLocker<TFunctions, TAllocator> : ISessionLocker<TFunctions, TAllocator>
    where TFunctions : IStoreFunctions
    where TAllocator : IAllocator<TFunctions>
{
    private static readonly ISessionLocker<TFunctions, TAllocator> s_basic =
        (ISessionLocker<TFunctions, TAllocator>)Internals.NewLocker();

    public bool IsTransactionalLocking => false;

    public bool TryLockEphemeralShared(
        TsavoriteKV<TFunctions, TAllocator> store,
        ref OperationStackContext<TFunctions, TAllocator> stackCtx
    ) =>
        Internals.IsCurrent(ref stackCtx)
            ? s_basic.TryLockEphemeralShared(store, ref stackCtx)
            : throw new StaleEntryException();

    public void UnlockEphemeralShared(
        TsavoriteKV<TFunctions, TAllocator> store,
        ref OperationStackContext<TFunctions, TAllocator> stackCtx
    ) => s_basic.UnlockEphemeralShared(store, ref stackCtx);

    public bool TryLockEphemeralExclusive(
        TsavoriteKV<TFunctions, TAllocator> store,
        ref OperationStackContext<TFunctions, TAllocator> stackCtx
    ) => s_basic.TryLockEphemeralExclusive(store, ref stackCtx);

    public void UnlockEphemeralExclusive(
        TsavoriteKV<TFunctions, TAllocator> store,
        ref OperationStackContext<TFunctions, TAllocator> stackCtx
    ) => s_basic.UnlockEphemeralExclusive(store, ref stackCtx);
}

/// <summary>Nothing was copied: the key has to be looked up anew.</summary>
internal sealed class StaleEntryException : Exception;
