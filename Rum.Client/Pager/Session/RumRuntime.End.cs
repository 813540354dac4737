using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// How a runtime is taken apart: by rum_end, or as the process exits without it.
internal sealed partial class RumRuntime
{
    private const string ExitWaits =
        "rum: the exit waits until the silos have stored the last changes. Check 'rum status'. "
        + "RUM_FAULT_TIMEOUT limits this wait.";

    // Longer than a failover takes.
    private static readonly TimeSpan ExitStall = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FarewellTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Changes whenever a flush advances.</summary>
    public long FlushProgress => _pager.FlushProgress + _files.FlushProgress;

    /// <summary>
    /// Writes named segments back, gives up the rest, and disconnects. All is taken down even where a part of it fails;
    /// then the first failure is thrown.
    /// </summary>
    public void End()
    {
        if (_workers is null)
            EndHere();
        else
            _workers.Run(EndHere);
    }

    /// <summary>Writes named segments back, waiting as a page fault does. False: changes may be lost.</summary>
    public bool EndAtExit()
    {
        if (_workers is null)
            return true;
        ExitFlush exit = NewExitFlush();
        _files.AddTo(exit);
        foreach (MappedSegment segment in Segments.NamedAndWritable())
            exit.Add(segment.Title, _workers.Post, () => FlushAtExit(segment));
        if (_revoked.HasLostChanges)
            exit.Add("a revoked segment", _workers.Post, _revoked.ThrowIfChangesAreLost);
        bool isFlushed = Run(exit);
        if (!_session.IsEnded)
            _workers.Run(() => Farewell.Prepare(_session), FarewellTimeout);
        return isFlushed;
    }

    /// <summary>The same while another thread is in <see cref="End"/>.</summary>
    public bool AwaitEndAtExit(Action awaitEnd)
    {
        if (_workers is null || !Segments.NamedAndWritable().Any())
            return true;
        ExitFlush exit = NewExitFlush();
        exit.Add("the named segments that rum_end was closing", _workers.Post, awaitEnd);
        return Run(exit);
    }

    /// <summary>Writes named segments back, however long that takes; they stay mapped.</summary>
    public void FlushNamed()
    {
        foreach (MappedSegment segment in Segments.NamedAndWritable())
            Failures.Check(_pager.Flush(segment.Address, segment.Bytes), $"{segment.Title} could not be written back");
    }

    private static bool Run(ExitFlush exit)
    {
        string[] losses = exit.Run();
        Array.ForEach(losses, Host.Say);
        return losses.Length == 0;
    }

    private ExitFlush NewExitFlush() =>
        Settings.FaultTimeout > TimeSpan.Zero
            ? new(() => FlushProgress, Settings.FaultTimeout)
            : new(() => FlushProgress, ExitStall, static () => Host.Say(ExitWaits));

    private void FlushAtExit(MappedSegment segment)
    {
        RumError error = _session.IsEnded ? RumError.SessionExpired : _pager.Flush(segment.Address, segment.Bytes);
        // Another thread may be closing or shrinking it.
        if (error == RumError.BadPointer)
            error = Segments.FlushIfOpen(segment);
        if (error != RumError.None)
            throw new CallException(error, Failures.Explain(error));
    }

    private void EndHere()
    {
        CallException? first = null;
        _files.End();
        _silos.StopTelemetry();
        _upkeep.Dispose();
        Segments.ReportShrinks();
        foreach (MappedSegment segment in Segments.NamedAndWritable())
        {
            RumError error = _pager.Unmap(segment.Address, writeBack: true);
            if (error != RumError.None)
                first ??= new CallException(
                    error,
                    $"{segment.Title} could not be written back: {Failures.Explain(error)}"
                );
        }
        _pager.Dispose();
        _silos.Dispose();
        Heap.Dispose();
        if (first is not null)
            throw first;
        _revoked.ThrowIfChangesAreLost();
    }
}
