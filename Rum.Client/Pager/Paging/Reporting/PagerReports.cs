using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>Completes an engine's commands, and logs the pages that it waits for or gives up.</summary>
internal sealed class PagerReports(EngineContext context, CommandPages commands) : IPagerEvents
{
    private const int DeferredMax = 64;
    private const string NoRoom = "the cache is full of dirty pages whose shards are Lost; see rum status";

    private readonly (PageTrouble Trouble, bool GaveUp)[] _deferred = new (PageTrouble, bool)[DeferredMax];

    /// <summary>
    /// Set while a faulting thread drives the engine. It may be anywhere in the program and makes no text: the pager
    /// thread does, in <see cref="LogDeferred"/>.
    /// </summary>
    internal bool Defers { get; set; }

    internal int Deferred { get; private set; }

    public void Completed(PagerCommand command) => commands.Complete(command);

    public void Waiting(in PageTrouble trouble) => Report(trouble, gaveUp: false);

    public void GaveUp(in PageTrouble trouble) => Report(trouble, gaveUp: true);

    internal void LogDeferred()
    {
        foreach ((PageTrouble trouble, bool gaveUp) in _deferred.AsSpan(0, Deferred))
            Report(trouble, gaveUp);
        context.Inline!.Value.Faults.CountDeferred(-Deferred);
        Deferred = 0;
    }

    internal void LockingRefused(int error) =>
        context.Log(
            $"rum: a thread in mlockall is blocked, because the pager thread may not lock memory "
                + $"({Marshal.GetPInvokeErrorMessage(error)}); give all threads CAP_IPC_LOCK, or use MCL_ONFAULT"
        );

    private void Report(in PageTrouble trouble, bool gaveUp)
    {
        if (Defers)
        {
            if (Deferred == DeferredMax)
                return;
            _deferred[Deferred++] = (trouble, gaveUp);
            context.Inline!.Value.Faults.CountDeferred(1);
        }
        else if (gaveUp)
        {
            context.Log(
                trouble.Writing
                    ? $"rum: {Name(trouble)} can no longer be written back ({trouble.Status}): the segment "
                        + $"has another writer and is now unmapped in this process"
                    : $"rum: {Name(trouble)} was not available within {trouble.WaitedNs / 1e9:F1} s "
                        + $"({(trouble.NoRoom ? NoRoom : $"{trouble.Status}")}): accessing it raises SIGBUS"
            );
        }
        else if (context.Options.ShouldReport?.Invoke(trouble) != false)
        {
            context.Log(
                $"rum: {Name(trouble)} {(trouble.Writing ? "cannot be written back" : "is unavailable")} "
                    + $"since {trouble.WaitedNs / 1e9:F1} s ago ({trouble.Status})"
            );
        }
    }

    private string Name(in PageTrouble trouble) =>
        $"page {trouble.Page} of "
        + (context.Options.TitleOf?.Invoke(trouble.Segment.Segment) ?? $"{trouble.Segment.Segment}")
        + (context.Options.Describe is { } describe ? $" ({describe(trouble.Segment, trouble.Page)})" : "");
}
