using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Segments;

/// <summary>
/// Many named segments of one page each, on a whole silo in this process: what they take is in proportion to their
/// number.
/// </summary>
public sealed class ManySegmentsTests : IAsyncDisposable
{
    private const int Together = RequestId.MaxSlots;

    private static readonly int s_count = Soak.Or(5000, 1_000_000);

    private readonly TemporaryDirectory _directory = new();
    private readonly IPEndPoint _address = new(IPAddress.Loopback, Ports.Free());
    private CancellationTokenSource _stop = new();
    private readonly uint[] _asked = new uint[Together];
    private SessionId _session;
    private SiloNode? _silo;
    private Task _runs = Task.CompletedTask;

    [Fact]
    public async Task They_are_made_written_listed_saved_freed_and_there_again_after_a_restart()
    {
        await StartAsync();
        var opened = (SessionResult)
            await DecideAsync(default, new OpenSession(1, "", "many", CouncilMachine.LeaseMsMax));
        _session = opened.Session;
        var made = new SegmentResult[s_count];
        await EachAsync(
            s_count,
            i => new Allocate(_session, Key(i), Layout.PageSize, 1, SegmentFlags.None, default),
            (i, result) => made[i] = (SegmentResult)result
        );
        OnePageEach.Write(_silo!.Membership.Map!.View, _address, _session, made);
        await EachAsync(s_count, i => new Close(_session, made[i].Segment));

        Assert.Equal(made.Select(static segment => segment.Segment), await ListAsync());
        IReadOnlyDictionary<string, long> counters = _silo.Metrics.Report().Counters;
        Assert.InRange(counters["rum.silo.memory.used"], (long)s_count * Layout.PageSize, s_count * 5000L);
        // Each is as long as the state: one for every so many segments would write a million of them a hundred times.
        Assert.InRange(counters["rum.council.checkpoints"], 0, 12);

        SnapshotInfo snapshot = await SnapshotAsync(1);
        Assert.Equal(
            (SnapshotState.Complete, s_count, (long)s_count),
            (snapshot.State, snapshot.Segments, snapshot.Parts.Sum(static part => part.Pages))
        );

        Assert.InRange((await SnapshotAsync(2)).Parts.Single().Bytes, 1, 5 * Layout.PageSize);

        int freed = s_count / 2;
        await EachAsync(freed, i => new Free(_session, made[i].Segment, UInt128.Zero));
        await Eventually.Async(
            async () =>
                (await StatusAsync()).Members.Single() is { ToDrop: 0 } silo
                && silo.Charged == (long)(s_count - freed) * Layout.PageSize,
            "the silo has dropped what was freed"
        );

        await StopAsync();
        await StartAsync();
        Assert.Equal(made.Skip(freed).Select(static segment => segment.Segment), await ListAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Dispose();
    }

    private static UInt128 Key(int number) => SegmentKey.FromName($"many {number}").Value;

    private async Task StartAsync()
    {
        var settings = new SiloSettings
        {
            Self = _address,
            Silos = [_address],
            Name = "many",
            Memory = s_count * 8192L,
            Transport = SiloTransport.Udp,
            Init = true,
            DataDirectory = _directory.File("data"),
            SnapshotDirectory = _directory.File("snapshots"),
        };
        _silo = SiloNode.Create(settings, NullLoggerFactory.Instance);
        _runs = _silo.RunAsync(static () => { }, _stop.Token);
        await _silo.Membership.Serving.WaitAsync(Eventually.Patience);
    }

    private async Task<SnapshotInfo> SnapshotAsync(int number)
    {
        await DecideAsync(default, new BeginSnapshot("", number));
        SnapshotInfo? snapshot = null;
        await Eventually.Async(
            async () =>
            {
                snapshot = ((SnapshotsAnswer)await _silo!.Council.AskAsync(new ListSnapshots(), default)).Snapshots[^1];
                return snapshot.State is SnapshotState.Complete or SnapshotState.Failed;
            },
            "the snapshot has ended",
            () => $"{snapshot}",
            TimeSpan.FromMinutes(Soak.Or(3, 60))
        );
        return snapshot!;
    }

    private async Task StopAsync()
    {
        if (_silo is null)
            return;
        await _stop.CancelAsync();
        await _runs;
        await _silo.DisposeAsync();
        _stop.Dispose();
        (_silo, _stop) = (null, new CancellationTokenSource());
    }

    private async Task<ClusterStatus> StatusAsync() =>
        ((StatusAnswer)await _silo!.Council.AskAsync(new Describe(), default)).Status;

    private async Task<IReadOnlyList<SegmentId>> ListAsync()
    {
        var all = new List<SegmentId>();
        for (bool more = true; more; )
        {
            var part = (SegmentsAnswer)
                await _silo!.Council.AskAsync(
                    new ListSegments(all.Count == 0 ? default : all[^1], CouncilMachine.ListMax),
                    default
                );
            all.AddRange(part.Segments.Select(static segment => segment.Id));
            more = part.More;
        }
        return all;
    }

    // As many at a time as a session may ask for.
    private async Task EachAsync(int count, Func<int, Command> command, Action<int, Result>? done = null)
    {
        for (int first = 0; first < count; first += Together)
        {
            Task<Result>[] asked =
            [
                .. Enumerable
                    .Range(0, Math.Min(Together, count - first))
                    .Select(i => DecideAsync(new RequestId(_session, (uint)i, ++_asked[i]), command(first + i))),
            ];
            for (int i = 0; i < asked.Length; i++)
            {
                Result result = await asked[i];
                done?.Invoke(first + i, result);
            }
        }
    }

    private async Task<Result> DecideAsync(RequestId request, Command command)
    {
        Result result = (
            (CommandAnswer)await _silo!.Council.AskAsync(new CommandRequest(request, command), default)
        ).Result;
        Assert.True(result.Error == RumError.None, result.Message);
        return result;
    }
}
