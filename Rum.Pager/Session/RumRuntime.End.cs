using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// How a runtime is taken apart: by rum_end, or as the process exits without it.
internal sealed partial class RumRuntime
{
    private static readonly TimeSpan ExitPatience = TimeSpan.FromSeconds(3);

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
    /// Writes named segments back, for a while at most: a silo that is away must not keep the process.
    /// </summary>
    public void EndAtExit()
    {
        if (_workers is null || _session.IsEnded)
            return;
        _files.Flush(ExitPatience);
        _workers.Run(
            () =>
            {
                Farewell.Prepare(_session);
                foreach (MappedSegment segment in Segments.NamedAndWritable())
                    _pager.Flush(segment.Address, segment.Bytes);
            },
            ExitPatience
        );
    }

    /// <summary>Writes named segments back, however long that takes; they stay mapped.</summary>
    public void FlushNamed()
    {
        foreach (MappedSegment segment in Segments.NamedAndWritable())
            Failures.Check(_pager.Flush(segment.Address, segment.Bytes), $"{segment.Title} could not be written back");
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
    }
}
