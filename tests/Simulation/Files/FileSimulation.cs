using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Frames;
using Rum.FastPath.Server;
using Rum.Pager.Files;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Files;

/// <summary>
/// A directory of files over a bad network, written by one process after the other: most die in the middle of
/// something, by whatever they wait for, and the next one finds what was acknowledged. Several writes and reads are
/// under way at any time, also while files are created, cut, cleared, renamed and deleted.
/// All from one seed, in virtual time.
/// </summary>
internal sealed unsafe class FileSimulation : IDisposable
{
    private const int RingShards = 8,
        Names = 4,
        CellsMax = 700,
        AtATimeMax = 12;
    private const long LimitNs = 300_000_000_000;

    private sealed class DeathException : Exception;

    private readonly World _world;
    private readonly SimulatedNetwork _network;
    private readonly SimulatedCouncil _council;
    private readonly List<SimulatedSilo> _silos = [];
    private readonly Dictionary<string, FileModel> _models = [];
    private readonly Random _random;
    private readonly int _copies;
    private readonly FileDefect _defect;
    private readonly List<nint> _buffers = [];
    private SimulatedDriver? _endpoint;
    private SimulatedFiles? _process;
    private RemoteDirectory? _directory;
    private SessionId _session;

    // No byte of a number that is written is zero at the end: a file whose writer died ends with the last byte that
    // isn't.
    private ulong _stamp = 1UL << 63;
    private uint _request;
    private int _left;
    private bool _mayDie;

    public FileSimulation(int seed, FileDefect defect = FileDefect.None, ReplicaDefect ofSilos = ReplicaDefect.None)
    {
        _defect = defect;

        var link = new LinkSettings
        {
            Loss = 0.03,
            Duplication = 0.02,
            Reordering = 0.1,
            Corruption = 0.01,
            ReorderDelayNs = 3_000_000,
            DelayNsMin = 5_000,
            DelayNsMax = 100_000,
        };
        _network = new SimulatedNetwork(
            (ulong)seed,
            new SimulatedNetworkOptions
            {
                MaxPayload = seed % 3 == 0 ? 1344 : Layout.PageSize,
                Link = link,
                UsesLanding = seed % 2 == 0,
            }
        );
        _world = new World(seed, _network);
        _random = _world.Random;
        _council = new SimulatedCouncil(_world, RingShards) { Decided = Decided };
        int silos = _random.Next(1, 4);
        _copies = _random.Next(1, silos + 1);
        for (int i = 0; i < silos; i++)
            _silos.Add(new SimulatedSilo(_world, _council, $"silo{i}", Broken.Nothing) { Defect = ofSilos });
        foreach (SimulatedSilo silo in _silos)
            silo.Start();
        while (_council.Machine.View.Members.Count < silos)
            Step();
    }

    public EventTrace Trace => _world.Trace;

    /// <summary>Pages that were written together with others.</summary>
    public long PagesTogether { get; private set; }

    /// <summary>Lives of writers that ended in the middle.</summary>
    public int Deaths { get; private set; }

    public void Run(int operations)
    {
        _left = operations;
        while (_left > 0)
        {
            try
            {
                _mayDie = true;
                Live();
            }
            catch (DeathException)
            {
                Deaths++;
                foreach (FileModel model in _models.Values)
                    model.Die(_world.Moment());
            }
            End();
        }
        _mayDie = false;
        Open();
        CheckAll(exact: false);
        foreach (string name in _models.Keys.ToArray())
            Delete(name);
        End();
    }

    public void Dispose()
    {
        _process?.Dispose();
        foreach (SimulatedSilo silo in _silos)
            silo.Dispose();
        foreach (nint buffer in _buffers)
            NativeMemory.Free((void*)buffer);
        _network.Dispose();
    }

    private void Live()
    {
        Open();
        CheckAll(exact: false);
        for (int i = _random.Next(20, 200); i > 0 && _left > 0; i--, _left--)
            Act();
        while (_process!.Started > 0)
            Step();
        CheckAll(exact: true);
        foreach (FileRecord file in _directory!.Table.Files.ToArray())
        {
            file.Opens = 1;
            _process.Changes.Close(file);
            _models[file.Name].CellsFlushed = _models[file.Name].Cells;
        }
    }

    private void Act()
    {
        string name = $"file {_random.Next(Names)}";
        FileModel? model = _models.GetValueOrDefault(name);
        int what = _random.Next(40);
        if (model is null)
        {
            model = new FileModel(name) { Busy = true };
            _models.Add(name, model);
            _process!.Names.Open(_directory!, name, create: true);
            model.Busy = false;
        }
        FileRecord file = _directory!.Table.Tree.Find(name) ?? throw World.Wrong($"{name} is gone");
        int first = _random.Next(4) == 0 ? _random.Next(CellsMax) : Math.Min(model.Cells, CellsMax),
            count = _random.Next(3) == 0 ? _random.Next(1, 60) : _random.Next(1, 5);
        switch (what)
        {
            case 0:
                Delete(name);
                break;
            case 1:
                Exclusively(model, () =>
                {
                    int cells = _random.Next(CellsMax),
                        before = model.Cells;
                    // Until it ends either length may be found, and what is cut off is there or not.
                    model.CellsFlushed = Math.Min(cells, model.CellsFlushed);
                    model.Clear(cells, int.MaxValue, maybe: true);
                    _process!.Changes.SetLength(file, (long)cells * FileModel.CellBytes);
                    model.Clear(cells, int.MaxValue);
                    model.Cells = model.CellsFlushed = cells;
                });
                break;
            case 2:
                Exclusively(model, () =>
                {
                    int end = Math.Min(first + (count * 10), model.Cells);
                    model.Clear(first, end, maybe: true);
                    _process!.Changes.Discard(
                        file,
                        (long)first * FileModel.CellBytes,
                        (long)count * 10 * FileModel.CellBytes
                    );
                    model.Clear(first, end);
                });
                break;
            case 3:
                int cellsNow = model.Cells;
                _process!.Changes.Flush(file);
                model.CellsFlushed = Math.Max(model.CellsFlushed, Math.Min(cellsNow, model.Cells));
                break;
            case 4:
                Rename(model, $"file {_random.Next(Names)}");
                break;
            case < 25:
                Write(model, file, first, count);
                break;
            default:
                Read(model, file, first, count);
                break;
        }
        while (_process!.Started >= AtATimeMax)
            Step();
        if (_random.Next(3) == 0)
            Step();
    }

    private void Exclusively(FileModel model, Action act)
    {
        while (model.Active > 0)
            Step();
        model.Busy = true;
        act();
        model.Busy = false;
    }

    private void Delete(string name)
    {
        FileModel model = _models[name];
        while (model.Active > 0)
            Step();
        _models.Remove(name);
        // Should the process die now, it is there or not.
        _deleting = model;
        if (!_process!.Names.Delete(_directory!, name))
            throw World.Wrong($"{name} could not be deleted");
        _deleting = null;
    }

    private void Rename(FileModel model, string name)
    {
        FileRecord root = _directory!.Root;
        while (_process!.Started > 0)
            Step();
        // Simulated calls close nothing, and a file that is open would outlive its name.
        root.Children!.GetValueOrDefault(name)?.Opens = 0;
        _renaming = (model, name);
        _process.Names.Rename(root, model.Name, root, name, replaces: true);
        NoteRename();
    }

    private void NoteRename()
    {
        (FileModel model, string name) = _renaming!.Value;
        _models.Remove(model.Name);
        _models[model.Name = name] = model;
        _renaming = null;
    }

    private FileModel? _deleting;
    private (FileModel Model, string Name)? _renaming;

    private void Write(FileModel model, FileRecord file, int first, int count)
    {
        var write = new ModelWrite(++_stamp, _world.Moment());
        int bytes = count * FileModel.CellBytes;
        byte* buffer = Buffer(bytes);
        new Span<ulong>(buffer, bytes / sizeof(ulong)).Fill(write.Stamp);
        model.Begin(first, count, write);
        model.Active++;
        _process!.Start(FileAction.Write, file, (long)first * FileModel.CellBytes, bytes, buffer, end =>
        {
            if (end.Error != RumError.None || end.Bytes != bytes)
                throw World.Wrong($"a write of {model.Name} ended with {end.Error}");
            write.Ended = _world.Moment();
            model.Acknowledge(first, count, write);
            model.Active--;
        });
    }

    private void Read(FileModel model, FileRecord file, int first, int count)
    {
        int bytes = count * FileModel.CellBytes,
            changes = model.Changes(first, count),
            cells = model.Cells;
        byte* buffer = Buffer(bytes);
        new Span<byte>(buffer, bytes).Fill(0xEE);
        model.Active++;
        _process!.Start(FileAction.Read, file, (long)first * FileModel.CellBytes, bytes, buffer, end =>
        {
            model.Active--;
            int expected = Math.Clamp(cells - first, 0, count);
            if (end.Error != RumError.None || end.Bytes < (long)expected * FileModel.CellBytes)
                throw World.Wrong(
                    $"a read of {model.Name} at {first} gave {end.Bytes} bytes of {expected} cells: {end.Error}"
                );
            if (changes == model.Changes(first, count))
                Check(model, first, new ReadOnlySpan<byte>(buffer, (int)end.Bytes));
        });
    }

    private static void Check(FileModel model, int first, ReadOnlySpan<byte> bytes)
    {
        for (int i = 0; i * FileModel.CellBytes < bytes.Length; i++)
            if (model.Wrong(first + i, bytes.Slice(i * FileModel.CellBytes, FileModel.CellBytes)) is { } wrong)
                throw World.Wrong(wrong);
    }

    /// <summary>
    /// All files, from the beginning to the end. Not <paramref name="exact"/>: a writer died, and lengths may be more,
    /// or less where only zeros follow.
    /// </summary>
    private void CheckAll(bool exact)
    {
        HashSet<string> found = [.. _directory!.Table.Files.Select(static file => file.Name)];
        if (_deleting is { } half && found.Contains(half.Name))
            _models[half.Name] = half;
        _deleting = null;
        if (_renaming is { } rename && !found.Contains(rename.Model.Name))
            NoteRename();
        _renaming = null;
        // One that was just being created may be there or not.
        foreach (FileModel missing in _models.Values.Where(model => !found.Contains(model.Name)).ToArray())
        {
            if (missing.CellsWritten > 0 || missing.CellsFlushed > 0)
                throw World.Wrong($"{missing.Name} is gone");
            _models.Remove(missing.Name);
        }
        if (found.Except(_models.Keys).FirstOrDefault() is { } stranger)
            throw World.Wrong($"{stranger} is there again");
        foreach (FileRecord file in _directory.Table.Files.ToArray())
        {
            FileModel model = _models[file.Name];
            int cells = (int)((file.Length + FileModel.CellBytes - 1) / FileModel.CellBytes);
            if (exact ? cells != model.Cells : cells < Math.Max(model.CellsFlushed, model.CellsWritten))
                throw World.Wrong(
                    $"{file.Name} has {cells} cells; "
                        + $"{(exact ? model.Cells : Math.Max(model.CellsFlushed, model.CellsWritten))} were written, "
                        + $"{model.CellsFlushed} flushed"
                );
            byte* buffer = Buffer((cells + 1) * FileModel.CellBytes);
            _ = _process!.Do(FileAction.Read, file, 0, (long)cells * FileModel.CellBytes, buffer);
            new Span<byte>(buffer + file.Length, (int)((cells * (long)FileModel.CellBytes) - file.Length)).Clear();
            Check(model, 0, new ReadOnlySpan<byte>(buffer, cells * FileModel.CellBytes));
            model.Cells = cells;
        }
    }

    private void Open()
    {
        _session = (
            (SessionResult)_council.Apply(default, new OpenSession((UInt128)_world.Moment(), "", "files", 10_000_000))
        ).Session;
        Result result = _council.Apply(new RequestId(_session, 0, ++_request), new Open(_session, 7, OpenMode.Write));
        bool fresh = result.Error == RumError.NotFound;
        if (fresh)
            result = _council.Apply(
                new RequestId(_session, 0, ++_request),
                new Allocate(_session, 7, FileService.SegmentBytes, (byte)_copies, SegmentFlags.Sparse, default)
            );
        if (result is not SegmentResult { Error: RumError.None } segment)
            throw World.Wrong($"no segment: {result.Message}");
        var client = new PageClient(
            new PageClientOptions
            {
                Requests = 48,
                AssembliesMax = 32,
                ResendNsMin = 300_000,
                ReadElsewhereNs = 2_000_000,
                ClockNs = () => _network.NowNs,
            }
        )
        {
            Session = _session,
        };
        _endpoint = _network.CreateEndpoint();
        _process = new SimulatedFiles(client, Step, _defect);
        Route(_council.Machine.View);
        _directory = new RemoteDirectory(
            "simulated",
            new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags),
            segment.Size,
            new Silence()
        );
        _process.Changes.Load(_directory, fresh);
    }

    private void End()
    {
        PagesTogether += _process?.Client.Counters.PagesTogether ?? 0;
        _process?.Dispose();
        _process = null;
        // What it had sent may still arrive.
        _council.Apply(default, new CloseSession(_session));
    }

    private void Step()
    {
        if (_mayDie && _random.Next(_renaming is null ? 4_000 : 200) == 0)
        {
            _mayDie = false;
            _world.Headline("writer", "dies");
            throw new DeathException();
        }
        _world.RunDue();
        foreach (SimulatedSilo silo in _silos)
            silo.Poll();
        _process?.Step(_network.NowNs);
        if (_process is { Grows: true })
        {
            _process.Grows = false;
            _world.After(_world.ControlDelayNs(), Grow);
        }
        foreach (SimulatedSilo silo in _silos)
            silo.Poll();
        if (_network.NowNs > LimitNs)
            throw World.Wrong("hangs");
        long next = Math.Min(
            Math.Min(_network.NextArrivalNs, _world.NextNs),
            _process?.NextDeadlineNs ?? long.MaxValue
        );
        foreach (SimulatedSilo silo in _silos)
            next = Math.Min(next, silo.NextNs);
        _network.AdvanceTo(Math.Clamp(next, _network.NowNs + 1_000, _network.NowNs + 1_000_000));
    }

    private void Grow()
    {
        if (_process is null || _directory is not { } directory || directory.Wanted <= directory.Units)
            return;
        uint units = System.Numerics.BitOperations.RoundUpToPowerOf2(directory.Wanted);
        Result result = _council.Apply(
            new RequestId(_session, 0, ++_request),
            new Resize(_session, directory.Handle.Segment, (long)units << DirectoryFormat.UnitShift)
        );
        if (result.Error != RumError.None)
            return;
        (directory.Units, directory.Wanted) = (units, 0);
        _process.LookAgain();
    }

    private void Decided()
    {
        ClusterView view = _council.Machine.View;
        foreach (SimulatedSilo silo in _silos)
        {
            silo.SendView(view);
            silo.FetchDrops();
        }
        if (_process is not null)
            Route(view);
    }

    // Every fourth silo is from before writes of many pages.
    private void Route(ClusterView view) =>
        _process!.Client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [
                    .. view.Members.Select(member => new SiloRoute(
                        member.Incarnation,
                        _endpoint!,
                        _world.Addresses[member.Endpoint]
                    )
                    {
                        WritePages = member.Incarnation.Value % 4 == 0 ? 1 : FrameCodec.WritePagesMax,
                    }),
                ]
            )
        );

    private byte* Buffer(int bytes)
    {
        byte* buffer = (byte*)NativeMemory.Alloc((nuint)bytes + 1);
        _buffers.Add((nint)buffer);
        return buffer;
    }

    private sealed class Silence : IClusterNews
    {
        public string Place(in SegmentHandle segment, long page) => $"page {page}";

        public string Name(Incarnation silo) => $"{silo}";

        public string Room() => "";

        public void Waits(string title, in SegmentHandle segment, long page, long waitedNs) { }
    }
}
