using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Carrying;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Grains.Hosting;

/// <summary>
/// From a silo's sockets to the grains: each command and each heartbeat is a grain call. What is not answered in time
/// is handed back to the silo, which takes it to the council. Any thread.
/// </summary>
internal sealed partial class GrainGateway : IRequestCarrier, IAsyncDisposable
{
    private const int OutstandingMax = 4096;
    private static readonly TimeSpan DefaultPatience = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _log;
    private GrainLink? _link;
    private volatile string _whyClosed = "Orleans is starting";
    private int _outstanding;

    /// <summary>Carries nothing before <see cref="Open(IGrainFactory)"/>.</summary>
    public GrainGateway(ILogger log) => _log = log;

    /// <inheritdoc/>
    public string Trouble => Volatile.Read(ref _link)?.Trouble ?? _whyClosed;

    /// <summary>The <see cref="Trouble"/> while it is closed; not empty.</summary>
    internal string WhyClosed
    {
        set => _whyClosed = value;
    }

    /// <summary>Does nothing: the silo itself takes requests to the council while there is no Orleans host.</summary>
    public void Attach(ICouncil council) { }

    /// <summary>Carries by these grains from now on.</summary>
    public void Open(IGrainFactory grains) => Open(new GrainLink(grains, static () => [], DefaultPatience, _log));

    /// <summary>Carries nothing any more.</summary>
    public void Close() => Interlocked.Exchange(ref _link, null)?.Dispose();

    /// <summary>Carries by this link from now on.</summary>
    internal void Open(GrainLink link) => Interlocked.Exchange(ref _link, link)?.Dispose();

    /// <summary>
    /// Carries nothing any more by this link. A host that was given up may end after the next has opened, and must
    /// not close what that opened.
    /// </summary>
    internal void Close(GrainLink opened)
    {
        Interlocked.CompareExchange(ref _link, null, opened);
        opened.Dispose();
    }

    /// <inheritdoc/>
    public void Carry(CouncilRequest request, Action<CouncilAnswer?> answer)
    {
        if (request is Heartbeat beat)
        {
            // Silos and tools send no status, and use the same connection for requests to the leader.
            _ = RelayAsync(beat.Session, beat.Status, mayRedirect: beat.Status is not null, answer);
        }
        else if (request is NoteProgram note)
        {
            _ = RelayAsync(note.Session, note.Status, mayRedirect: false, answer);
        }
        else if (request is not CommandRequest command || Volatile.Read(ref _link) is not { } link)
        {
            answer(null);
        }
        else if (Interlocked.Increment(ref _outstanding) > OutstandingMax)
        {
            Interlocked.Decrement(ref _outstanding);
            answer(null);
        }
        else
        {
            _ = CarryAsync(link, command, answer);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Close();
        await _stop.CancelAsync();
    }

    private async Task CarryAsync(GrainLink link, CommandRequest request, Action<CouncilAnswer?> answer)
    {
        // Orleans takes a call's completion source from the calling thread's pool, and returns it to the unbounded pool
        // of the thread that completes it. Calls that start outside the thread pool would each leave one behind.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        CouncilAnswer? decided = null;
        try
        {
            decided = await link.Calls.DecideAsync(request.Id, request.Command, _stop.Token).ConfigureAwait(false);
        }
        // Whatever a grain call throws, the council can still decide the command.
        catch (Exception e)
        {
            Trip(link, request.Command.GetType().Name, e);
        }
        finally
        {
            Interlocked.Decrement(ref _outstanding);
            answer(decided);
        }
    }

    private async Task RelayAsync(
        SessionId session,
        ProgramStatus? status,
        bool mayRedirect,
        Action<CouncilAnswer?> answer
    )
    {
        if (Volatile.Read(ref _link) is not { Heartbeats: { } relay } link)
        {
            answer(null);
            return;
        }
        try
        {
            await relay.RelayAsync(session, status, mayRedirect, answer).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            LogNotCarried(nameof(Heartbeat), e.Message);
            await link.CheckAsync().ConfigureAwait(false);
        }
    }

    private void Trip(GrainLink link, string request, Exception cause)
    {
        if (_stop.IsCancellationRequested)
            return;
        LogNotCarried(request, cause.Message);
        link.Trip();
    }

    [LoggerMessage(320, LogLevel.Debug, "no grain took a {Request}: {Reason}")]
    private partial void LogNotCarried(string request, string reason);
}
