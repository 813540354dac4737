using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Silo.Control;
using Rum.Silo.StateMachine;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;
using Rum.Simulation.Recovery;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Fleet;

/// <summary>A program with one sparse segment and a model of its pages. It carries an operator's requests.</summary>
internal sealed class FleetProgram(World world, MachineClock clock, PeerAddress[] silos) : IDisposable
{
    public const int Extents = 16;

    private const long PatienceNs = 20_000_000_000;

    private readonly SimulatedLine _line = new(world, silos);
    private readonly SimulatedDriver _endpoint = world.Network.CreateEndpoint();
    private readonly AsyncSignal _wake = new(clock);
    private readonly SortedDictionary<long, ulong> _model = [];
    private SimulatedPages? _pages;
    private SegmentHandle _segment;
    private SessionId _session;
    private uint _counter;

    public long NextNs => Math.Min(_line.NextNs, _pages?.NextNs ?? long.MaxValue);

    public void Poll()
    {
        _line.Poll();
        if (_pages?.NextNs <= world.NowNs)
            _pages.Poll();
    }

    public void Dispose()
    {
        _pages?.Dispose();
        _line.Dispose();
    }

    /// <summary>Opens the segment as a new writer, or creates it.</summary>
    public async Task OpenAsync()
    {
        if (_session != default)
            await DecideAsync(new CloseSession(_session));
        _session = (
            (SessionResult)await DecideAsync(new OpenSession(++_counter, "", "", CouncilMachine.LeaseMsMax))
        ).Session;
        var opened = (SegmentResult)
            await DecideAsync(
                _pages is null
                    ? new Allocate(_session, 1, Extents * Layout.ExtentSize, 0, SegmentFlags.Sparse, default)
                    : new Open(_session, 1, OpenMode.Write)
            );
        _segment = new SegmentHandle(opened.Segment, opened.Token, opened.FirstShard, opened.Flags);
        ClusterView view = (await AskAsync<ViewAnswer>(new GetView(0))).View!;
        _pages?.Dispose();
        _pages = new SimulatedPages(world, _endpoint, _session, view, _wake.Set);
        _pages.TakeOver(_segment, Layout.PagesFor(opened.Size));
        await CompleteAsync("a takeover");
    }

    /// <summary>Writes new pages, by turns to each extent.</summary>
    public async Task GrowAsync(int pages)
    {
        for (; pages > 0; pages--)
            await WriteAsync((_model.Count % Extents * Layout.PagesPerExtent) + (_model.Count / Extents), ++_counter);
    }

    /// <summary>Overwrites two pages of each extent, and discards some.</summary>
    public async Task OverwriteAsync()
    {
        foreach (
            IGrouping<long, long> extent in _model
                .Where(static it => it.Value != 0)
                .ToLookup(static it => Layout.ExtentOfPage(it.Key), static it => it.Key)
        )
        {
            await WriteAsync(extent.Last(), ++_counter);
            await WriteAsync(
                extent.ElementAt(world.Random.Next(extent.Count())),
                world.Random.Next(4) == 0 ? 0 : ++_counter
            );
        }
    }

    /// <summary>Cuts off the end of the last extent, and grows the segment again.</summary>
    public async Task TruncateAsync()
    {
        long end = ((Extents - 1) * Layout.PagesPerExtent) + world.Random.Next(8);
        await DecideAsync(new Resize(_session, _segment.Segment, end * Layout.PageSize));
        await DecideAsync(new Resize(_session, _segment.Segment, Extents * Layout.ExtentSize));
        foreach (long page in _model.Keys.Where(it => it >= end).ToArray())
            _model[page] = 0;
    }

    public async Task VerifyAsync()
    {
        foreach ((long page, ulong stamp) in _model)
        {
            _pages!.Read(_segment, page);
            if (await CompleteAsync("a read") is var read && read != stamp)
                throw World.Wrong($"page {page} has wrong data: {read} instead of {stamp}");
        }
    }

    public async Task<Result> DecideAsync(Command command)
    {
        for (long end = world.NowNs + PatienceNs; ; await Task.Delay(TimeSpan.FromMilliseconds(100), clock))
        {
            RequestId id = command.Speaker == default ? default : new RequestId(_session, 0, ++_counter);
            Result result = (await AskAsync<CommandAnswer>(new CommandRequest(id, command))).Result;
            if (result.Error == RumError.None)
                return result;
            if (result.Error != RumError.Pending || world.NowNs > end)
                throw World.Wrong($"{command} is refused: {result.Message}");
        }
    }

    public async Task<T> AskAsync<T>(CouncilRequest request)
        where T : CouncilAnswer
    {
        var answer = new TaskCompletionSource<CouncilAnswer?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _line.Ask(default, request, TimeSpan.FromMilliseconds(PatienceNs / 1_000_000), answer.SetResult);
        return await answer.Task as T ?? throw World.Wrong($"the council does not answer {request}");
    }

    private async Task WriteAsync(long page, ulong stamp)
    {
        _pages!.Write(_segment, page, _model[page] = stamp);
        await CompleteAsync($"page {page}: a write");
    }

    private async Task<ulong> CompleteAsync(string what)
    {
        for (long end = world.NowNs + PatienceNs; _pages!.Outcome is null && world.NowNs < end; )
        {
            if (
                !await _wake.WaitAsync(TimeSpan.FromMilliseconds(100), default)
                && await AskAsync<ViewAnswer>(new GetView(_pages.ViewDecree)) is { View: { } view }
            )
                _pages.Follow(view);
        }
        return _pages.Outcome is (PageStatus.Ok or PageStatus.Zero, ulong stamp)
            ? stamp
            : throw World.Wrong($"{what} fails: {_pages.Outcome?.Status ?? PageStatus.TimedOut}");
    }
}
