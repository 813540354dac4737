using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Makes and steps the parts that decide about faults, prefetch, eviction, write-back and commands. Without thread,
/// clock or system call of its own: one owner feeds it faults and commands, calls <see cref="Step"/>, and gives it a
/// machine (<see cref="IPageMapper"/>) and pages (<see cref="IPageChannel"/>). Allocates nothing after start but
/// per region.
/// </summary>
/// <remarks>
/// Invariant: unbacked + backed slots + resident pages == its share of the cache, so the limit is kept exactly. A
/// page's only current copy is where its word says; a slot is reused only after its write was acknowledged.
/// </remarks>
public sealed partial class PagerEngine : IDisposable
{
    private const int CompletionBatch = 64;

    private readonly IPageChannel _channel;
    private readonly PagerEngineOptions _options;
    private readonly PageCompletion[] _completions = new PageCompletion[CompletionBatch];
    private readonly PagerCounts _counts = new();
    private readonly PagerAlarm _alarm = new();
    private readonly CacheMemory _cache;
    private readonly ResidentTable _residents;
    private readonly FaultWaiters _waiters;
    private readonly WriteBackSender _sender;
    private readonly Evictor _evictor;
    private readonly Rescues _rescues;
    private readonly WriteBackAnswers _writeBacks;
    private readonly Fetcher _fetcher;
    private readonly Prefetcher _prefetcher;
    private readonly PrefetchRanges _ranges;
    private readonly RegionCloser _closer;
    private readonly CommandRunner _commands;

    internal RegionTable Regions { get; } = new();

    internal EngineShare Share { get; }

    internal FaultHandler Faults { get; }

    internal ResidentPins Pins { get; }

    /// <summary>Whether a command is being carried out.</summary>
    public bool HasCommands => _commands.Any;

    /// <summary>Whether someone waits for what only <see cref="Step"/> brings: a fault, a command, room.</summary>
    public bool Urgent => _waiters.Count > 0 || _commands.Any || _fetcher.Queued > 0;

    /// <summary>Pages that were fetched ahead so far.</summary>
    internal long Prefetched => _counts.Prefetched;

    /// <summary>Pages that were fetched or filled with zeros so far.</summary>
    internal long PagesIn => _counts.Fetched + _counts.ZeroFills;

    /// <summary>
    /// Whether <see cref="Step"/> must be called even if no fault comes. Otherwise answers that are outstanding
    /// (acknowledgements, windows fetched ahead) can wait for the next fault.
    /// </summary>
    public bool NeedsSteps =>
        Urgent || _sender.Queued > 0 || _ranges.Count > 0 || _channel.Outstanding > 0 && _channel.NeedsTimers;

    /// <summary>When timers are due, by the mapper's clock. Any thread.</summary>
    internal long NextTimerNs => _alarm.NextNs;

    /// <summary>
    /// When <see cref="Step"/> must be called again at the latest, by the mapper's clock, while
    /// <see cref="NeedsSteps"/>.
    /// </summary>
    public long NextDeadlineNs =>
        Math.Min(
            Math.Min(
                _channel.Outstanding > 0 ? _channel.NextDeadlineNs : long.MaxValue,
                Urgent || _sender.Queued > 0 ? _alarm.NextNs : long.MaxValue
            ),
            _fetcher.HeldUntilNs
        );

    /// <summary>
    /// Takes a command; it is completed through <see cref="IPagerEvents.Completed"/>, maybe before this returns.
    /// </summary>
    public void OnCommand(PagerCommand command) => _commands.Take(command);

    /// <summary>
    /// A thread waits for the page at <paramref name="address"/>. <paramref name="protect"/>: it waits to store into a
    /// write-protected one. Repeated messages are dropped by the page's state.
    /// </summary>
    public void OnFault(nint address, bool protect, long nowNs) => Faults.OnFault(address, protect, nowNs);

    /// <summary>
    /// Advances everything that can advance; returns whether something did. <paramref name="timers"/> false: what is
    /// late stays so for now.
    /// </summary>
    public bool Step(long nowNs, bool timers = true)
    {
        bool moved = false;
        if (_fetcher.Queued > 0)
            moved |= _fetcher.IssueQueued();
        if (_sender.Queued > 0)
            moved |= _sender.SendQueued();
        _channel.Submit();
        moved |= Receive(nowNs);
        if (_evictor.RoomWanted)
        {
            // While the answer is on its way, or after the thread that waited was woken: eviction is never what it
            // waits for.
            _prefetcher.EndTrials();
            _evictor.Replenish();
            _channel.Submit();
            moved |= Receive(nowNs);
        }

        moved |= _fetcher.MapHeld(nowNs);
        _ranges.Advance();
        moved |= _rescues.Retry(nowNs);
        if (_commands.Any)
            moved |= _commands.Advance();
        if (moved)
            _channel.Submit();
        if (timers && nowNs >= _alarm.NextNs)
            RunTimers(nowNs);
        return moved;
    }

    private bool Receive(long nowNs)
    {
        bool any = false;
        int n;
        do
        {
            n = _channel.Poll(nowNs, _completions);
            for (int i = 0; i < n; i++)
            {
                ref PageCompletion c = ref _completions[i];
                switch (c.Operation)
                {
                    case PageOperation.Read:
                        _fetcher.ReadEnded(ref c, nowNs);
                        break;
                    case PageOperation.Write:
                        if (_writeBacks.Take(ref c, nowNs) && _fetcher.Queued > 0)
                            _evictor.WantRoom();
                        break;
                    case PageOperation.TakeOver:
                        _commands.TakeOverEnded(ref c);
                        break;
                    default:
                        _commands.TrimEnded(ref c);
                        break;
                }
            }

            any |= n > 0;
            _fetcher.MapChanged();
        } while (n == CompletionBatch);
        LendLanding();
        return any;
    }

    // Some stay for those who wait.
    private void LendLanding()
    {
        if (_cache.Lend(_evictor.FreeTarget / 2))
            _evictor.WantRoom();
    }

    private void RunTimers(long nowNs)
    {
        _alarm.Clear();
        _fetcher.Check(nowNs);
        _rescues.Check(nowNs);
        _commands.Check(nowNs);
        _writeBacks.Check(nowNs);
        if (Urgent || _sender.Queued > 0)
            _alarm.Arm(nowNs + PagerAlarm.TickNs);
    }
}
