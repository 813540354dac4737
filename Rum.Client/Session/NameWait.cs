using Rum.Core;
using Rum.Native;

namespace Rum.Session;

/// <summary>
/// One wait for a change of a name. It may last for days, so it has a thread of its own and none of
/// <see cref="WaitThreads"/>. It is a handle of its session, whose end therefore ends it.
/// </summary>
internal sealed class NameWait : ISessionHandle
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The library reads it while it waits.
    private readonly int[] _cancelled = GC.AllocateArray<int>(1, pinned: true);

    public static async ValueTask<RumSegmentState> RunAsync(
        ClientSession session,
        SegmentKey key,
        RumSegmentState known,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var wait = new NameWait();
        Task<RumSegmentState?>? waiting = null;
        await session.AddAsync(Start).ConfigureAwait(false);
        try
        {
            using CancellationTokenRegistration registration = cancellationToken.Register(wait.Cancel);
            if (await waiting!.ConfigureAwait(false) is { } state)
                return state;
            cancellationToken.ThrowIfCancellationRequested();
            throw session.Unusable();
        }
        finally
        {
            session.Remove(wait);
        }

        ValueTask<NameWait> Start()
        {
            waiting = ClientSession.OnOwnThread(() => wait.Block(key.Value, known));
            return new(wait);
        }
    }

    public ValueTask EndAsync()
    {
        Cancel();
        return new(_ended.Task);
    }

    public ValueTask ExpireAsync() => EndAsync();

    private void Cancel() => Volatile.Write(ref _cancelled[0], 1);

    // Null: it was cancelled.
    private RumSegmentState? Block(UInt128 key, RumSegmentState known)
    {
        try
        {
            return Calls.Watch(key, known, ref _cancelled[0]);
        }
        finally
        {
            _ended.SetResult();
        }
    }
}
