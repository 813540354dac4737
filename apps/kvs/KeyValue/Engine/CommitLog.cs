using Garnet.server;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// A database's append-only log, as <see cref="Commits"/> needs it. A start repeats what lies before the last commit
/// record, so only <see cref="Commit"/> adds one: a commit that the engine wants is asked for instead.
/// </summary>
internal sealed class CommitLog : LogCommitPolicy, IDisposable
{
    private readonly TsavoriteLog _log;
    private readonly Action _ask;
    private readonly CommitBarrier _barrier;
    private readonly SavedNotices _notices;
    private long _commitEnd;
    private volatile int _committer;

    /// <param name="database">Before anything is written to it.</param>
    /// <param name="ask">Called when the engine wants a commit.</param>
    /// <param name="saved">Called when more of the log is in the silos; it must not wait.</param>
    public CommitLog(GarnetDatabase database, Action ask, Action saved)
    {
        (Database, _log, _ask) = (database.Id, database.AppendOnlyFile.Log.SingleLog, ask);
        SectionStart = Tail;
        Internals.PolicyOf(_log) = this;
        _barrier = Internals.DeviceOf(_log).Barrier!;
        _notices = new(Internals.SavedHandlerOf(_log));
        Internals.SetSavedHandler(_log, (Action<CommitInfo>)_notices.Add + (_ => saved()));
    }

    public int Database { get; }

    /// <summary>The address behind its last entry.</summary>
    public long Tail => _log.TailAddress;

    /// <summary>Where it ended when the current exclusive section began.</summary>
    public long SectionStart { get; set; }

    /// <summary>Whether entries follow its last commit record, of this life or the one before.</summary>
    public bool HasUncommitted => Tail > Math.Max(Volatile.Read(ref _commitEnd), _log.CommittedUntilAddress);

    /// <summary>Whether its last commit record is in the silos.</summary>
    public bool IsStored => _log.FlushedUntilAddress >= Volatile.Read(ref _commitEnd);

    /// <summary>Adds a commit record if one is needed, and starts to write. One caller at a time.</summary>
    public void Commit()
    {
        _committer = Environment.CurrentManagedThreadId;
        _log.Commit();
        _committer = 0;
    }

    /// <inheritdoc/>
    public override bool AdmitCommit(long currentTail, bool commitRequired)
    {
        if (_committer != Environment.CurrentManagedThreadId)
        {
            _ask();
            return false;
        }
        if (commitRequired)
            _barrier.Expect(currentTail);
        return commitRequired;
    }

    /// <inheritdoc/>
    public override void OnCommitCreated(TsavoriteLogRecoveryInfo info)
    {
        _barrier.Place(info.UntilAddress);
        Volatile.Write(ref _commitEnd, info.UntilAddress);
    }

    /// <inheritdoc/>
    public override void OnAttached(TsavoriteLog log) { }

    /// <inheritdoc/>
    public override void OnCommitFinished(TsavoriteLogRecoveryInfo info) { }

    /// <summary>After its last commit.</summary>
    public void Dispose() => _notices.Dispose();
}
