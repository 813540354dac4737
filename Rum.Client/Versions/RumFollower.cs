using Rum.Core;

namespace Rum;

/// <summary>
/// Follows a name in the background, and lends its newest published version to concurrent callers. An older version is
/// closed when its last lease is disposed. If the name is deleted, it keeps the last version. Any thread.
/// </summary>
public sealed class RumFollower : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _following;

    // Null before the first version, and after following has ended. It is replaced before its gate is closed.
    private volatile OpenVersion? _current;

    /// <summary>Starts to follow a name, as <see cref="RumClient.FollowAsync"/> does. It need not exist yet.</summary>
    public RumFollower(RumClient client, string name)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(name);
        _following = FollowAsync(client, name);
    }

    /// <summary>The version that a lease would get now; 0 if there is none.</summary>
    public ulong Version => _current?.Segment.Id.Value ?? 0;

    /// <summary>Leases the newest version that has arrived. It waits only until there is a first one.</summary>
    /// <exception cref="RumException">Following has failed; see <see cref="RumClient.FollowAsync"/>.</exception>
    public async ValueTask<RumVersionLease> AcquireAsync(CancellationToken cancellationToken = default)
    {
        await _ready.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        while (_current is { } version)
        {
            if (version.Leases.TryEnter())
                return new RumVersionLease(version.Segment, version.Leases);
        }

        if (!_stop.IsCancellationRequested)
            await _following.ConfigureAwait(false);
        throw new ObjectDisposedException(nameof(RumFollower));
    }

    /// <summary>Stops following. Leases stay valid until they or the client are disposed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FollowAsync(RumClient client, string name)
    {
        try
        {
            await foreach (RumSegment version in client.FollowAsync(name, _stop.Token).ConfigureAwait(false))
                await SwitchAsync(new OpenVersion(version, new UseGate())).ConfigureAwait(false);
        }
        finally
        {
            await SwitchAsync(null).ConfigureAwait(false);
        }
    }

    // Waits for the previous version to be closed only if it has no leases.
    private Task SwitchAsync(OpenVersion? next)
    {
        OpenVersion? previous = Interlocked.Exchange(ref _current, next);
        _ready.TrySetResult();
        if (previous is null)
            return Task.CompletedTask;
        Task closing = previous.CloseAsync();
        return previous.Leases.Drained.IsCompleted ? closing : Task.CompletedTask;
    }

    private sealed record OpenVersion(RumSegment Segment, UseGate Leases)
    {
        public async Task CloseAsync()
        {
            Leases.Close();
            await Leases.Drained.ConfigureAwait(false);
            await Segment.DisposeAsync().ConfigureAwait(false);
        }
    }
}
