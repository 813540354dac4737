using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The end of a log or a read cache. Writers take room there first and write their records then: who walks into such a
/// room takes a value's bytes for a record, and who saves it saves zeros.
/// </summary>
internal sealed class LogTail(EngineLogAccessor log, LightEpoch epoch)
{
    private readonly Func<long, LogRecord> _recordAt = Internals.RecordsOf(log);

    /// <summary>Waits until all records that are begun by now are whole, and returns where they end.</summary>
    public long Settle()
    {
        long tail = log.TailAddress;
        for (SpinWait spin = default; BegunUntil() < tail; )
            spin.SpinOnce();
        OutwaitWriters();
        return tail;
    }

    /// <summary>
    /// The end, or the first page whose first record isn't begun: who opens a page lets go of the epoch before he
    /// writes his record, and may be saving the page before for long.
    /// </summary>
    public long BegunUntil()
    {
        long tail = log.TailAddress;
        epoch.Resume();
        try
        {
            long readOnly = log.ReadOnlyAddress;
            for (long page = readOnly & -log.PageSizeBytes; page + PageHeader.Size < tail; page += log.PageSizeBytes)
                if (page + PageHeader.Size >= readOnly && _recordAt(page + PageHeader.Size).Info.IsNull)
                    return page + PageHeader.Size;
            return tail;
        }
        finally
        {
            epoch.Suspend();
        }
    }

    /// <summary>Waits for all other writers, who hold the epoch until their records are whole.</summary>
    public void OutwaitWriters(TimeSpan? patience = null)
    {
        var passed = new TaskCompletionSource();
        epoch.Resume();
        epoch.BumpCurrentEpoch(passed.SetResult);
        epoch.Suspend();
        passed.Task.Wait(patience ?? Timeout.InfiniteTimeSpan);
    }
}
