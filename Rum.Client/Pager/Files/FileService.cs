using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// The directories that this process has open, and what carries their pages: a client of the silos beside the pager's,
/// in the same session, so that each segment has one client. Any thread.
/// </summary>
internal sealed partial class FileService : IDisposable
{
    /// <summary>The size of a new directory's segment.</summary>
    public const long SegmentBytes = 1L << DirectoryFormat.UnitShift;

    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(100);

    private readonly ICouncilSession _council;
    private readonly byte _copies;
    private readonly IClusterNews _news;
    private readonly UseGate _calls;
    private readonly PageClient _client;
    private readonly FileUpkeep _upkeep;
    private readonly FileDriver _driver;
    private readonly DirectoryChanges _changes;
    private readonly object _gate = new();
    private readonly Dictionary<string, RemoteDirectory?> _open = new(StringComparer.Ordinal);
    private readonly List<RemoteDirectory> _volumes = [];
    private readonly List<RemoteDirectory> _adopted = [];

    /// <summary>
    /// Its threads and descriptors are as those of the calling thread. Who calls it has entered
    /// <paramref name="calls"/>.
    /// </summary>
    public FileService(
        ICouncilSession council,
        Transports transports,
        PageClientOptions options,
        ClientSettings settings,
        Action viewIsStale,
        IClusterNews news,
        UseGate calls
    )
    {
        (_council, _copies, _news, _calls) = (council, settings.Copies, news, calls);
        FileUpkeep? upkeep = null;
        _client = new PageClient(
            options with
            {
                ViewIsStale = () =>
                {
                    viewIsStale();
                    upkeep?.Look();
                },
                FirstClientNumber = WriteSequence.ClientsMax,
            }
        )
        {
            Session = council.Session,
        };
        _upkeep = upkeep = new FileUpkeep(council, transports, _client, settings.FaultTimeout);
        _driver = new FileDriver(_client, (long)settings.FaultTimeout.TotalNanoseconds, _upkeep.Look, _upkeep.Do, news);
        _changes = new DirectoryChanges(_driver);
        Names = new DirectoryNames(_driver, _changes);
        _upkeep.Start(_driver, Directories);
    }

    /// <summary>For its counters.</summary>
    public PageClient Client => _client;

    public FileDriver Driver => _driver;

    public DirectoryChanges Changes => _changes;

    public DirectoryNames Names { get; }

    /// <summary>
    /// The session is over. Any thread, also one with other descriptors than the program's, by which nobody could be
    /// woken here.
    /// </summary>
    public void Revoke() => _upkeep.Do(_driver.Revoke);

    /// <summary>The council has taken a directory or a volume from this session. Any thread.</summary>
    public void Revoke(SegmentId segment)
    {
        lock (_gate)
        {
            foreach (RemoteDirectory directory in Directories().Concat(_volumes))
                directory.IsRevoked |= directory.Handle.Segment == segment;
        }
    }

    /// <summary>Stores the lengths of all files, for who exits without closing them.</summary>
    public void Flush()
    {
        foreach (RemoteDirectory directory in Directories())
        {
            FileRecord[] files;
            lock (_driver.Gate)
                files = [.. directory.Table.Files];
            for (int i = 0; i < files.Length; i++, FilesFlushed++)
                _changes.Flush(files[i]);
        }
    }

    public long FilesFlushed { get; private set; }

    /// <summary>There is a newer view.</summary>
    public void ViewChanged() => _upkeep.Look();

    /// <summary>Opens a directory, and creates it where it is to be written and there is none.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="write">For writing: one session at a time.</param>
    /// <param name="copies">Copies of each page, if it is written; 0: as before, or as the process is set.</param>
    /// <param name="wait">How long to wait for another writer.</param>
    public RemoteDirectory Open(string name, bool write, int copies, TimeSpan wait)
    {
        if (name.Length == 0)
            throw new CallException(RumError.InvalidArgument, "the directory name is empty.");
        lock (_gate)
        {
            while (_open.TryGetValue(name, out RemoteDirectory? known))
            {
                if (known is null)
                {
                    Monitor.Wait(_gate);
                    continue;
                }
                if (write && !known.Writable)
                    throw new CallException(
                        RumError.ReadOnly,
                        $"the directory '{name}' is already open read-only in this process; close it first."
                    );
                known.Opens++;
                return known;
            }
            // Whoever wants it, too, waits until it is open or could not be.
            _open.Add(name, null);
        }
        RemoteDirectory? directory = null;
        try
        {
            SegmentResult segment = OpenSegment(name, write, copies, wait, out bool fresh);
            try
            {
                if (write && !fresh && _council.ChangeCopies(segment.Segment, copies) is { } refusal)
                    throw new CallException(refusal.Error, refusal.Message);
                directory = new RemoteDirectory(
                    name,
                    new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags),
                    segment.Size,
                    _news
                );
                _upkeep.MakeWays();
                _changes.Load(directory, fresh);
                return directory;
            }
            catch
            {
                directory = null;
                _council.Execute(new Close(_council.Session, segment.Segment));
                throw;
            }
        }
        finally
        {
            lock (_gate)
            {
                if (directory is null)
                    _open.Remove(name);
                else
                    _open[name] = directory;
                Monitor.PulseAll(_gate);
            }
        }
    }

    /// <summary>One opening less; the last one stores lengths and gives the write token back.</summary>
    public void Close(RemoteDirectory directory)
    {
        if (directory.IsAnonymous || directory.IsPublished)
        {
            CloseAdopted(directory);
            return;
        }
        lock (_gate)
        {
            if (--directory.Opens > 0)
                return;
            _open[directory.Name] = null;
        }
        try
        {
            Leave(directory);
        }
        finally
        {
            lock (_gate)
            {
                _open.Remove(directory.Name);
                Monitor.PulseAll(_gate);
            }
        }
    }

    /// <summary>
    /// Deletes a directory with all its files. Throws NotFound, and SegmentBusy while anybody has it open.
    /// </summary>
    public void Delete(string name)
    {
        lock (_gate)
        {
            if (_open.ContainsKey(name))
                throw new CallException(
                    RumError.SegmentBusy,
                    $"the directory '{name}' is open in this process; close it first."
                );
        }
        Result freed = _council.Execute(new Free(_council.Session, default, SegmentKey.FromDirectory(name).Value));
        if (freed.Error == RumError.NotFound)
            throw NoSuch(name);
        if (freed.Error != RumError.None)
            throw Refused(name, freed);
    }

    /// <summary>Closes what is open, and fails what is under way. No more calls are let in by now.</summary>
    public void Dispose()
    {
        foreach (RemoteDirectory directory in Directories())
        {
            try
            {
                Leave(directory);
            }
            catch (CallException)
            {
                // The next writer finds it as after the end of this process.
            }
        }
        // Calls that have begun use the driver's memory until they return.
        _driver.Revoke();
        _calls.Drained.Wait();
        _driver.Drain();
        _upkeep.Dispose();
        _driver.Dispose();
        _client.Dispose();
    }

    private RemoteDirectory[] Directories()
    {
        lock (_gate)
            return [.. _open.Values.OfType<RemoteDirectory>(), .. _adopted];
    }

    /// <summary>Closes all files of a directory, after which the silos have all of it.</summary>
    public void Seal(RemoteDirectory directory)
    {
        if (directory is { Writable: true, IsVolume: false, Closed: false })
        {
            DirectoryNames.Settle(directory);
            FileRecord[] files;
            lock (_driver.Gate)
                files = [.. directory.Table.Files, directory.Root];
            foreach (FileRecord file in files)
                _changes.Close(file, file.Opens);
        }
        lock (_driver.Gate)
        {
            directory.Closed = true;
            if (directory.Writable)
                _client.Settle(directory.Handle);
        }
    }

    private void Leave(RemoteDirectory directory)
    {
        if (directory.IsAnonymous)
        {
            lock (_driver.Gate)
                directory.Closed = true;
            _council.Execute(new DiscardDraft(_council.Session, directory.Handle.Segment));
            return;
        }
        Seal(directory);
        _council.Execute(new Close(_council.Session, directory.Handle.Segment));
    }

    private SegmentResult OpenSegment(string name, bool write, int copies, TimeSpan wait, out bool fresh)
    {
        UInt128 key = SegmentKey.FromDirectory(name).Value;
        var tag = SegmentTag.Of(name, SegmentKind.FileStore);
        long end = Environment.TickCount64 + (long)wait.TotalMilliseconds;
        while (true)
        {
            fresh = false;
            Result result = _council.Execute(
                new Open(_council.Session, key, write ? OpenMode.Write : OpenMode.Read) { Tag = tag }
            );
            if (result.Error == RumError.NotFound && write)
            {
                fresh = true;
                result = Allocate(key, tag, SegmentBytes, SegmentFlags.Sparse, copies);
                if (result.Error == RumError.AlreadyExists)
                    continue;
            }
            if (result is SegmentResult { Error: RumError.None } segment)
                return segment;
            if (result.Error == RumError.NotFound)
                throw NoSuch(name);
            if (result.Error != RumError.SegmentBusy || Environment.TickCount64 >= end || _calls.IsClosed)
                throw Refused(name, result);
            Thread.Sleep(BusyPause);
        }
    }

    private Result Allocate(UInt128 key, SegmentTag? tag, long bytes, SegmentFlags flags, int copies) =>
        _council.Execute(
            new Allocate(_council.Session, key, bytes, copies == 0 ? _copies : (byte)copies, flags, default)
            {
                Tag = tag,
            }
        );

    private static CallException Refused(string name, Result result) =>
        new(
            result.Error,
            $"the directory '{name}': {SegmentTag.Of(name, SegmentKind.FileStore).Abridge(result.Message)}"
        );

    private static CallException NoSuch(string name) =>
        new(RumError.NotFound, $"there is no directory '{name}'{Grant.WhyMissing(name)}");
}
