using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Recovery;

/// <summary>
/// A program that owns one named segment: opens it, compares all of it with the model, and changes one page after the
/// other. After any error it starts again, as under a supervisor.
/// </summary>
internal sealed class SegmentProgram : IDisposable
{
    public const int Pages = Extents * PagesPerExtent;

    private const int Extents = 4,
        PagesPerExtent = 6;

    private readonly World _world;
    private readonly RecoveryChecks _checks;
    private readonly EventLoop _loop = new();
    private readonly MachineClock _clock;
    private readonly AsyncSignal _wake;
    private readonly SimulatedLine _line;
    private readonly LineCouncil _council;
    private readonly SimulatedDriver _endpoint;
    private readonly Allocate _shape;
    private Task _running = Task.CompletedTask;
    private SimulatedPages? _pages;
    private SessionId _session;
    private uint _counter;
    private ulong _stamps;

    public SegmentProgram(
        World world,
        RecoveryChecks checks,
        IReadOnlyList<PeerAddress> silos,
        UInt128 key,
        byte copies
    )
    {
        (_world, _checks, _clock) = (world, checks, new MachineClock(world, 1, 0));
        (_wake, _line, _endpoint) = (
            new AsyncSignal(_clock),
            new SimulatedLine(world, silos),
            world.Network.CreateEndpoint()
        );
        _council = new LineCouncil(_line);
        SegmentFlags flags = world.Random.Next(3) == 0 ? SegmentFlags.Sparse : SegmentFlags.None;
        // A segment of one extent is lost as a whole; a larger one can have survivors.
        _shape = new Allocate(
            default,
            key,
            (world.Random.Next(3) == 0 ? 1 : Extents) * Layout.ExtentSize,
            copies,
            flags,
            default
        );
        _loop.Run(() => _running = RunAsync());
    }

    /// <summary>When it last found all its pages right.</summary>
    public long VerifiedNs { get; private set; }

    /// <summary>Whether it only creates and deletes its segment.</summary>
    public bool Churns { get; init; }

    public long NextNs => _loop.Idle ? Math.Min(_line.NextNs, _pages?.NextNs ?? long.MaxValue) : _world.NowNs;

    public void Poll()
    {
        _line.Poll();
        if (_pages?.NextNs <= _world.NowNs)
            _pages.Poll();
        _loop.Run();
        if (_running.IsFaulted)
            _running.GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        _pages?.Dispose();
        _line.Dispose();
    }

    private async Task RunAsync()
    {
        while (true)
        {
            try
            {
                if (_session != default)
                    await DecideAsync(new CloseSession(_session));
                var open = new OpenSession((ulong)_world.Random.NextInt64(), "", "program", 0)
                {
                    Owner = KeyOwner.OfTenant([(byte)_shape.Key]),
                };
                (_session, _counter) = (((SessionResult)await DecideAsync(open)).Session, 0);
                await WorkAsync();
            }
            catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
            {
                _world.Note($"program {_shape.Key}", "starts again: " + e.Message.Replace("{", "").Replace("}", ""));
            }
            _pages?.Dispose();
            _pages = null;
            await PauseAsync(300);
        }
    }

    private async Task WorkAsync()
    {
        while (Churns)
        {
            if (
                await AskAsync(_shape with { Session = _session, Size = Layout.PageSize }) is SegmentResult
                {
                    Error: RumError.None
                } made
            )
                await DecideAsync(new Free(_session, made.Segment, default));
        }
        SegmentResult opened = await OpenAsync();
        SegmentHistory history = _checks.HistoryOf(opened.Segment);
        (IReadOnlyList<ulong[]> possible, int recoveries) = (history.Possible, history.Recoveries);
        var segment = new SegmentHandle(opened.Segment, opened.Token, opened.FirstShard, opened.Flags);
        _pages = new SimulatedPages(_world, _endpoint, _session, (await ViewAsync(0))!, _wake.Set);
        _pages.TakeOver(segment, Layout.PagesFor(opened.Size));
        await AwaitAsync();
        ulong?[] read = new ulong?[Pages];
        for (int i = 0; i < Pages; i++)
        {
            if (PageOf(i) >= Layout.PagesFor(opened.Size))
            {
                read[i] = 0;
                continue;
            }
            _pages.Read(segment, PageOf(i));
            read[i] = await AwaitAsync();
        }
        ulong[] state = possible.FirstOrDefault(state =>
            read.Select((stamp, i) => stamp is null || stamp == state[i]).All(static it => it)
        )
            ?? throw World.Wrong(
                $"{opened.Segment} holds "
                    + string.Join(' ', read.Select(static it => it is null ? "lost" : $"{it}"))
                    + ", which is none of its moments: "
                    + string.Join(" | ", possible.Take(4).Select(static it => string.Join(' ', it)))
            );
        if (read.Contains(null))
        {
            // No snapshot is under way for long, so one that held it would be complete by now.
            if (_checks.IsGoneForGood(opened.Segment))
                await DecideAsync(new Free(_session, opened.Segment, default));
            return;
        }
        VerifiedNs = _world.NowNs;
        for (int left = _world.Random.Next(5, 60); left > 0 && history.Recoveries == recoveries; left--)
        {
            ulong[] next = [.. state];
            int page = _world.Random.Next(Pages);
            if (PageOf(page) >= Layout.PagesFor(opened.Size))
                continue;
            next[page] = _world.Random.Next(10) == 0 ? 0 : ++_stamps;
            history.Become(state, next);
            _pages.Write(segment, PageOf(page), next[page]);
            if (await AwaitAsync() is null || history.Recoveries != recoveries)
                return;
            history.Become(state = next);
            // Now and then for long enough that a snapshot has everything.
            await PauseAsync(
                _world.Random.Next(12) == 0 ? 1500
                : _stamps < Pages * 2 ? 2
                : 100
            );
            await ViewAsync(_pages.ViewDecree);
        }
        // The size changes too, and goes back with the pages. The last extent holds none.
        if (opened.Size > Layout.ExtentSize && _world.Random.Next(3) == 0)
            await DecideAsync(
                new Resize(_session, opened.Segment, _shape.Size + (_world.Random.Next(3) * Layout.ExtentSize * 3 / 4))
            );
    }

    private async Task<SegmentResult> OpenAsync()
    {
        while (true)
        {
            Result result = await AskAsync(new Open(_session, _shape.Key, OpenMode.Write));
            if (result.Error == RumError.NotFound)
                result = await AskAsync(_shape with { Session = _session });
            if (result.Error != RumError.Pending)
                return result as SegmentResult ?? throw new CouncilRefusedException(result.Error, result.Message);
            await PauseAsync(200);
        }
    }

    // The stamp that was read, or null for a lost page.
    private async Task<ulong?> AwaitAsync()
    {
        for (long end = _world.NowNs + 5_000_000_000; _pages!.Outcome is null; )
        {
            if (_world.NowNs > end)
                throw new CouncilUnreachableException("a page request timed out");
            if (!await _wake.WaitAsync(TimeSpan.FromMilliseconds(100), default))
                await ViewAsync(_pages.ViewDecree);
        }
        return _pages.Outcome.Value switch
        {
            (PageStatus.Ok or PageStatus.Zero, ulong stamp) => stamp,
            (PageStatus.Lost, _) => null,
            (PageStatus other, _) => throw new CouncilRefusedException(RumError.Fenced, $"{other}"),
        };
    }

    private async Task<ClusterView?> ViewAsync(ulong known)
    {
        Check(await _council.AskAsync(new Heartbeat(_session), default));
        ClusterView? view = ((ViewAnswer)Check(await _council.AskAsync(new GetView(known, _session), default))).View;
        if (view is not null)
            _pages?.Follow(view);
        return view;
    }

    private async Task<Result> DecideAsync(Command command) =>
        await AskAsync(command) is var result && result.Error == RumError.None
            ? result
            : throw new CouncilRefusedException(result.Error, result.Message);

    private async Task<Result> AskAsync(Command command)
    {
        RequestId id = command.Speaker == default ? default : new RequestId(_session, 0, ++_counter);
        return ((CommandAnswer)Check(await _council.AskAsync(new CommandRequest(id, command), default))).Result;
    }

    private static CouncilAnswer Check(CouncilAnswer answer) =>
        answer.Error == RumError.None ? answer : throw new CouncilRefusedException(answer.Error, answer.Message);

    private Task PauseAsync(int msMax) =>
        Task.Delay(TimeSpan.FromMilliseconds(_world.Random.Next(1, msMax + 1)), _clock);

    public static long PageOf(int index) =>
        ((long)(index / PagesPerExtent) * Layout.PagesPerExtent) + (index % PagesPerExtent);
}
