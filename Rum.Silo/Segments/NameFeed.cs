using System.Net.Sockets;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Keeps the names that this silo holds up to date, also after changes that pass no grain: losses, restores, clones and
/// bypassed commands. It asks nothing until the silo's heartbeat shows that the log has grown, and then one question
/// for all names unless a name or the view has changed. Any thread.
/// </summary>
/// <param name="logIndex">The newest log index that the silo has heard of; null while it is out of touch.</param>
internal sealed class NameFeed(Func<CouncilRequest, CancellationToken, Task<CouncilAnswer>> ask, Func<ulong?> logIndex)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(3);

    private readonly HashSet<FollowedName> _names = [];
    private readonly AsyncSignal _added = new(TimeProvider.System);
    private long _questions;

    /// <summary>Whether the silo would hear of a change.</summary>
    public bool IsCurrent => logIndex() is not null;

    public long Questions => Interlocked.Read(ref _questions);

    public void Add(FollowedName name)
    {
        lock (_names)
        {
            if (_names.Add(name) && _names.Count == 1)
                _added.Set();
        }
    }

    public void Remove(FollowedName name)
    {
        lock (_names)
            _names.Remove(name);
    }

    /// <summary>Reads names from the council. Returns null, or the answer that it failed with.</summary>
    public async Task<CouncilAnswer?> RefreshAsync(params FollowedName[] names)
    {
        foreach (FollowedName[] batch in names.Chunk(GetNames.NamesMax))
        {
            CouncilAnswer answer = await AskAsync([.. batch.Select(static it => it.Name)]).ConfigureAwait(false);
            if (answer is not NamesAnswer read)
                return answer;
            foreach ((FollowedName name, NameState state) in batch.Zip(read.States))
                name.Learn(new NameNotice(state, read.Decree));
        }
        return null;
    }

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await _added.WaitAsync(Names().Length > 0 ? Interval : Timeout.InfiniteTimeSpan, stop);
                await CatchUpAsync().WaitAsync(stop);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo stops.
        }
    }

    /// <summary>Brings all names up to the log index that the silo has heard of.</summary>
    public async Task CatchUpAsync()
    {
        ulong? index = logIndex();
        FollowedName[] behind = Array.FindAll(Names(), it => it.Notice?.Decree < index);
        if (behind.Length == 0 || await AskAsync([]) is not NamesAnswer now)
            return;
        foreach (FollowedName name in behind)
        {
            if (name.Notice is { State.IsLost: false } known && known.Decree >= now.ChangedIn)
                name.Learn(known with { Decree = now.Decree });
        }
        await RefreshAsync(Array.FindAll(behind, it => !it.IsKnownAt(now.Decree)));
    }

    private FollowedName[] Names()
    {
        lock (_names)
            return [.. _names];
    }

    private async Task<CouncilAnswer> AskAsync(WatchedName[] names)
    {
        Interlocked.Increment(ref _questions);
        using var timeout = new CancellationTokenSource(AskTimeout);
        try
        {
            return await ask(new GetNames(names), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            return new CouncilAnswer(RumError.Unavailable, e.Message, 0, 0);
        }
    }
}
