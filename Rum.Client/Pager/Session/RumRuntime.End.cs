using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// How a runtime is taken apart: by rum_end, or as the process exits without it.
internal sealed partial class RumRuntime
{
    // Longer than a failover takes.
    private static readonly TimeSpan ExitStall = TimeSpan.FromSeconds(10);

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

    /// <summary>
    /// Writes named segments back for as long as that makes progress: a silo that is away must not keep the process.
    /// </summary>
    public void EndAtExit()
    {
        if (_workers is null)
            return;
        ExitFlush exit = NewExitFlush();
        _files.AddTo(exit);
        foreach (MappedSegment segment in Segments.NamedAndWritable())
            exit.Add(segment.Title, _workers.Post, () => FlushAtExit(segment));
        if (_revoked.HasLostChanges)
            exit.Add("a revoked segment", _workers.Post, _revoked.ThrowIfChangesAreLost);
        Array.ForEach(exit.Run(), Host.Say);
        if (!_session.IsEnded)
            _workers.Run(() => Farewell.Prepare(_session), FarewellTimeout);
    }

    /// <summary>The same while another thread is in <see cref="End"/>.</summary>
    public void AwaitEndAtExit(Action awaitEnd)
    {
        if (_workers is null || !Segments.NamedAndWritable().Any())
            return;
        ExitFlush exit = NewExitFlush();
        exit.Add("the named segments that rum_end was closing", _workers.Post, awaitEnd);
        Array.ForEach(exit.Run(), Host.Say);
    }

    /// <summary>Writes named segments back, however long that takes; they stay mapped.</summary>
    public void FlushNamed()
    {
        foreach (MappedSegment segment in Segments.NamedAndWritable())
            Failures.Check(_pager.Flush(segment.Address, segment.Bytes), $"{segment.Title} could not be written back");
    }

    private ExitFlush NewExitFlush() =>
        new(() => FlushProgress, Settings.FaultTimeout > TimeSpan.Zero ? Settings.FaultTimeout : ExitStall);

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
