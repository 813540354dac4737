using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Carrying;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Grains.Hosting;

/// <summary>
/// From a silo's sockets to the grains: each command is a grain call, the heartbeats of an interval are one call
/// together. What no grain answers in time is handed back to the silo, which takes it to the council. Any thread.
/// </summary>
public sealed partial class GrainGateway : IRequestCarrier, IAsyncDisposable
{
    private const int OutstandingMax = 4096;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan DefaultPatience = TimeSpan.FromMilliseconds(500);

    private readonly Channel<(Heartbeat Beat, Action<CouncilAnswer?> Answer)> _beats = Channel.CreateBounded<(
        Heartbeat,
        Action<CouncilAnswer?>
    )>(new BoundedChannelOptions(65_536) { SingleReader = true });

    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _log;
    private readonly Task _pump;
    private GrainLink? _link;
    private volatile string _whyClosed = "Orleans is starting";
    private int _outstanding;

    /// <summary>Carries nothing before <see cref="Open(IGrainFactory)"/>.</summary>
    public GrainGateway(ILogger log)
    {
        _log = log;
        _pump = Task.Run(PumpAsync);
    }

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
            if (!_beats.Writer.TryWrite((beat, answer)))
                answer(null);
            return;
        }
        if (request is not CommandRequest command || Volatile.Read(ref _link) is not { } link)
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
        _beats.Writer.TryComplete();
        await _stop.CancelAsync();
        await _pump;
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

    private async Task PumpAsync()
    {
        var batch = new Dictionary<ulong, List<Action<CouncilAnswer?>>>();
        try
        {
            while (await _beats.Reader.WaitToReadAsync(_stop.Token).ConfigureAwait(false))
            {
                await Task.Delay(Interval, _stop.Token).ConfigureAwait(false);
                batch.Clear();
                while (_beats.Reader.TryRead(out var one))
                {
                    if (!batch.TryGetValue(one.Beat.Session.Value, out List<Action<CouncilAnswer?>>? answers))
                        batch.Add(one.Beat.Session.Value, answers = []);
                    answers.Add(one.Answer);
                }
                await RenewAsync(batch).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo stops; the senders ask elsewhere.
        }
    }

    private async Task RenewAsync(Dictionary<ulong, List<Action<CouncilAnswer?>>> batch)
    {
        ulong[] sessions = [.. batch.Keys];
        RenewReply? reply = await TryRenewAsync(sessions).ConfigureAwait(false);
        for (int i = 0; i < sessions.Length; i++)
        {
            // For a session that has ended, the council's own answer says why.
            CouncilAnswer? answer =
                i < reply?.Counters.Length && reply.Counters[i] != 0
                    ? new CouncilAnswer(RumError.None, "", reply.Reply.Decree, reply.Reply.ViewDecree)
                    : null;
            foreach (Action<CouncilAnswer?> sender in batch[sessions[i]])
                sender(answer);
        }
    }

    private async Task<RenewReply?> TryRenewAsync(ulong[] sessions)
    {
        if (Volatile.Read(ref _link) is not { Trouble.Length: 0 } link)
            return null;
        try
        {
            return await link.Calls.RenewAsync(sessions, _stop.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Trip(link, nameof(Heartbeat), e);
            return null;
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
