using System.Collections.Concurrent;
using System.Threading.Channels;
using Rum.Servers;

namespace Rum.S3.Store;

/// <summary>
/// The database with everything but the objects' bytes. Changes that come at the same time are one transaction, so that
/// many clients don't wait for each other's way to the silos; each still happens wholly or not at all. Readers see what
/// is committed, and wait for nobody.
/// </summary>
internal sealed class Metadata : IAsyncDisposable
{
    private const int TogetherMax = 256,
        ReadersKept = 16,
        LogLooks = 1024,
        Full = 13;

    // 64 MiB of pages.
    private const long LogPagesMax = 16_384;
    private const string WriterCacheKib = "-65536",
        ReaderCacheKib = "-8192";

    private readonly string _source;
    private readonly Pulse _pulse;
    private readonly Func<bool> _makeRoom;
    private readonly Database _database;
    private readonly Change _change;
    private readonly Channel<IJob> _jobs = Channel.CreateUnbounded<IJob>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private readonly ConcurrentBag<Reader> _readers = [];
    private readonly Task _writing;

    /// <summary>
    /// Opens the database, or makes it; <paramref name="first"/> is then done with its first transaction.
    /// <paramref name="makeRoom"/> gives full silos some room; false: it can't.
    /// </summary>
    public Metadata(string source, Pulse pulse, Func<bool> makeRoom, Action<Change> first)
    {
        _pulse = pulse;
        _makeRoom = makeRoom;
        _source = source;
        _database = new Database(source, Schema.Connection + WriterCacheKib);
        long version = (long)_database.Value("PRAGMA user_version")!;
        if (version > Schema.WithLocks)
            throw new InvalidOperationException(
                $"The store has format {version}, but this server supports {Schema.WithLocks}. Upgrade rum-s3."
            );
        if (version == 0)
        {
            _database.Do("BEGIN IMMEDIATE");
            _database.Do(Schema.Tables);
            _database.Do($"PRAGMA user_version = {Schema.First}");
            _change = new Change(_database);
            first(_change);
            _database.Do("COMMIT");
        }
        _database.Do(Schema.Later);
        _change ??= new Change(_database);
        _writing = Task.Run(WriteAsync);
    }

    private interface IJob
    {
        bool Frees { get; }

        void Do(Change change);

        void Fail(Exception error);

        void End();
    }

    /// <summary>
    /// Asks the database. What it says is true at some moment of the call: where another server could have the store by
    /// now, this waits until it is sure that none has.
    /// </summary>
    public T Read<T>(Func<Tables, T> question)
    {
        if (!_readers.TryTake(out Reader? reader))
            reader = new Reader(new Database(_source, Schema.Connection + ReaderCacheKib));
        try
        {
            T answer = question(reader.Tables);
            if (!_pulse.IsFresh)
                _pulse.Wait();
            return answer;
        }
        finally
        {
            if (_readers.Count < ReadersKept)
                _readers.Add(reader);
            else
                reader.Database.Dispose();
        }
    }

    /// <summary>
    /// Changes it; the change is on the silos when this returns. What it throws takes back all that it did, and nothing
    /// else. What <paramref name="frees"/> room gets some on full silos, and may then be called twice.
    /// </summary>
    public Task<T> ChangeAsync<T>(Func<Change, T> change, bool frees = false)
    {
        var job = new Job<T>(change, frees);
        if (!_jobs.Writer.TryWrite(job))
        {
            job.Fail(new ObjectDisposedException(nameof(Metadata)));
            job.End();
        }
        return job.Task;
    }

    /// <summary>Ends when all that was asked for is done.</summary>
    public async ValueTask DisposeAsync()
    {
        _jobs.Writer.TryComplete();
        await _writing;
        foreach (Reader reader in _readers)
            reader.Database.Dispose();
        _database.Dispose();
    }

    private async Task WriteAsync()
    {
        var together = new List<IJob>();
        long commits = 0;
        while (await _jobs.Reader.WaitToReadAsync())
        {
            while (together.Count < TogetherMax && _jobs.Reader.TryRead(out IJob? job))
                together.Add(job);
            CommitOrFail(together);
            foreach (IJob job in together)
                job.End();
            together.Clear();
            if (++commits % LogLooks == 0)
                ShortenLog();
        }
    }

    private void CommitOrFail(List<IJob> together)
    {
        try
        {
            Commit(together);
        }
        catch (Exception e)
        {
            TakeBack();
            List<IJob> again = IsFull(e) ? together.FindAll(static job => job.Frees) : [];
            if (again.Count > 0 && !_makeRoom())
                again = [];
            foreach (IJob job in together)
                if (!again.Contains(job))
                    job.Fail(e);
            if (again.Count > 0)
                CommitOrFail(again);
        }
    }

    private static bool IsFull(Exception e) =>
        (e is UncertainCommitException ? e.InnerException : e)
            is Microsoft.Data.Sqlite.SqliteException { SqliteErrorCode: Full };

    private void Commit(List<IJob> together)
    {
        _database.Do("BEGIN IMMEDIATE");
        if (together is [IJob only])
        {
            // What it throws takes back the transaction: no savepoint is needed.
            only.Do(_change);
        }
        else
        {
            foreach (IJob job in together)
                DoOrTakeBack(job);
        }
        _change.Save();
        try
        {
            _database.Do("COMMIT");
        }
        catch (Microsoft.Data.Sqlite.SqliteException e)
        {
            throw new UncertainCommitException(e);
        }
    }

    private void DoOrTakeBack(IJob job)
    {
        _database.Do("SAVEPOINT job");
        try
        {
            job.Do(_change);
        }
        catch (Exception e)
        {
            // Where SQLite took all back by itself this fails, too, and with it all jobs.
            _database.Do("ROLLBACK TO job");
            _change.Undo();
            job.Fail(e);
        }
        _database.Do("RELEASE job");
    }

    // SQLite begins the log anew when nobody reads it. Where somebody always does it would grow for ever: then the
    // readers are waited for, who are quick.
    private void ShortenLog()
    {
        try
        {
            long pages = _database.First("PRAGMA wal_checkpoint(PASSIVE)", static row => row.GetInt64(1));
            if (pages > LogPagesMax)
                _database.First("PRAGMA wal_checkpoint(RESTART)", static row => row.GetInt64(1));
        }
        catch (Microsoft.Data.Sqlite.SqliteException)
        {
            // It is tried again; changes hear of what is wrong.
        }
    }

    private void TakeBack()
    {
        try
        {
            _database.Do("ROLLBACK");
        }
        catch (Microsoft.Data.Sqlite.SqliteException)
        {
            // SQLite has done it.
        }
        try
        {
            _change.Undo();
        }
        catch (Microsoft.Data.Sqlite.SqliteException)
        {
            // The silos don't answer. Nothing can be changed, either, until they do.
        }
    }

    private sealed record Reader(Database Database)
    {
        public Tables Tables { get; } = new(Database);
    }

    private sealed class Job<T>(Func<Change, T> change, bool frees) : IJob
    {
        private readonly TaskCompletionSource<T> _task = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private T _result = default!;
        private Exception? _error;

        public Task<T> Task => _task.Task;

        public bool Frees => frees;

        public void Do(Change all) => _result = change(all);

        public void Fail(Exception error) => _error ??= error;

        public void End()
        {
            if (_error is not null)
                _task.SetException(_error);
            else
                _task.SetResult(_result);
        }
    }
}
