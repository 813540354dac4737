using Rum.Cli.Top;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;
using Rum.Silo.Control;
using Rum.Silo.StateMachine;
using Rum.Silo.Usage;

namespace Rum.Cluster.Tests.Council;

/// <summary>The leader's report on who holds the memory, and how programs are doing.</summary>
public sealed class UsageTests
{
    private readonly CouncilMachine _machine = new(Guid.Empty, 1, 64);
    private readonly NamedEvents _events = new(TimeProvider.System);
    private uint _counter;

    public UsageTests()
    {
        Decide(new RaiseLevel(FeatureLevel.V03));
        for (int i = 0; i < 3; i++)
            Join(i);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void ThePartsAddUpToTheLedgerWhileSilosRestart(int seed)
    {
        var random = new Random(seed);
        SessionId[] sessions = [Open("a"), Open("b"), Open("c")];
        for (int step = 0; step < 200; step++)
        {
            int pick = random.Next(sessions.Length);
            string name = random.Next(3) == 0 ? "" : $"data{random.Next(20)}";
            Allocate(sessions[pick], name, random.Next(1, 200 << 20), copies: random.Next(1, 3));
            if (random.Next(30) == 0)
                Join(random.Next(4));
            if (random.Next(10) == 0 && Decide(new CloseSession(sessions[pick])).Error == RumError.None)
                sessions[pick] = Open("next");

            UsageReport usage = Report(new(GetUsage.RowsMax, true));
            var silos = ((StatusAnswer)_machine.Query(new Describe())).Status.Members;
            long held = silos.Sum(static it => it.Charged - it.ToDrop);
            Assert.Equal(held, usage.Programs.Sum(static it => it.Bytes) + usage.Data.Sum(static it => it.Bytes));
            Assert.Equal(held, usage.Tenants.Sum(static it => it.Bytes));
            Assert.Equal(silos.Sum(static it => it.ToDrop), usage.Memory.OtherBytes);
            Assert.Equal(usage.Data.OrderByDescending(static it => it.Bytes), usage.Data);
            Assert.Equal(usage.Data.Skip(2).Sum(static it => it.Bytes), Report(new(2, true)).OtherData.Bytes);
        }
    }

    [Fact]
    public void AMapIsOneRowAndOneEventAndNamesCanBeWithheld()
    {
        SessionId session = Open("shop:7");
        for (int i = 0; i < 16; i++)
        {
            var part = (SegmentResult)Allocate(session, $"map/carts/{i}", 1 << 20, SegmentKind.Map);
            Decide(new Resize(session, part.Segment, 2 << 20));
            Allocate(session, "", 1 << 20);
        }
        Decide(new Free(session, ((SegmentResult)Allocate(session, "orders", 1 << 20)).Segment, 0));
        Decide(new CloseSession(session));

        UsageReport usage = Report(new(10, true) { Search = "CART" });
        Assert.Equal(("carts", 32L << 20), (Assert.Single(usage.Data).Name, usage.Data[0].Bytes));
        Assert.Equal(
            [
                "shop:7 connected",
                "map 'carts' created",
                "segment 'orders' (1 MiB) created by shop:7",
                "segment 'orders' (1 MiB) deleted by shop:7",
                "shop:7 disconnected",
            ],
            usage.Events.Select(static it => it.Text)
        );
        UsageReport withheld = Report(new(10, false) { Search = "CART" });
        Assert.Equal((0, 0, ""), (withheld.Data.Count, withheld.Events.Count, withheld.LargestUnused!.Name));
    }

    [Fact]
    public void ASmallProgramThatWaitsStaysOnTheList()
    {
        for (int i = 0; i < 5; i++)
            Allocate(Open(new string('x', 100)), new string('y', i * 60), 1 << 20);
        SessionId slow = Open("slow");
        var survey = new UsageSurvey(_machine.Holdings.All(), 0) { Tracks = { [slow] = new(Status(10), 0) } };
        UsageReport usage = survey.Report(new(2, true));
        Assert.Equal("slow", usage.Programs[^1].Name);
        Assert.All(UsageText.Lines(usage, 80, 10), static line => Assert.True(line.Length <= 80, line));
    }

    [Fact]
    public void RatesAreOfTheLatestHeartbeatsAndTheHistoryIsBounded()
    {
        var track = new ProgramTrack(Status(0), 0);
        for (int second = 1; second <= 1000; second++)
            track = track.With(Status(second), 0).With(Status(second - 1), 0);
        Assert.Equal(300, track.History[^1].Second - track.History[0].Second);
        Assert.All(track.History, static it => Assert.Equal((1000, 40), (it.FaultsPerSecond, it.WaitPercent)));
        Assert.Equal(
            "It needs more local memory: its 1,000 faults a second would be about 500 with 96 MiB, "
                + "and 100 with 128 MiB.",
            track.PagingAt(0)!.Advice
        );
        Assert.Null(track.PagingAt(60_000_000_000));

        ProgramStatus idle = Status(1000);
        for (int second = 1001; second < 1020; second++)
            track = track.With(idle with { Totals = idle.Totals with { UptimeMs = second * 1000 } }, 0);
        Assert.True(track.PagingAt(0) is { WaitPercent: 0, NeedsMemory: false });
        track = track.With(idle with { Totals = idle.Totals with { UptimeMs = 1_021_000 }, FaultsWaiting = 1 }, 0);
        Assert.True(track.PagingAt(0) is { WaitPercent: 100, NeedsMemory: false });
    }

    [Fact]
    public void TheLongestTrackMigratesWholeToAnotherClock()
    {
        string text = new('€', ProgramIdentity.LengthMax);
        var track = new ProgramTrack(Status(0), 0);
        for (int second = 1; second <= 1000; second++)
            track = track.With(Status(second) with { Identity = new(text, text, text), Transport = text }, 0);
        byte[] bytes = new byte[ProgramTrack.BytesMax];
        var to = new SpanWriter(bytes);
        track.Write(ref to, withHistory: true, nowNs: 20_000_000_000);
        var from = new SpanReader(bytes.AsSpan(0, to.Length));
        ProgramTrack moved = ProgramTrack.Read(ref from, nowNs: 0)!;
        Assert.Equal(track.History, moved.History);
        Assert.Equal((track.Identity, track.PagingAt(0)), (moved.Identity, moved.PagingAt(0)));
        Assert.Null(moved.PagingAt(10_000_000_000));
        Assert.Equal(track.History, ProgramTrack.Join(track.History[..60], track.History[50..]));
        Assert.Equal(track.History, ProgramTrack.Join(track.History[50..], track.History[..60]));
    }

    [Fact]
    public void RequestsSurviveTheWireAndInvalidTextIsRefused()
    {
        CouncilRequest[] requests =
        [
            new Heartbeat(new(7)) { Status = Status(3) },
            new NoteProgram(new(7), Status(4)),
            new GetUsage(5, true)
            {
                Search = "ü",
                Program = new(3),
                After = new(0),
            },
        ];
        Assert.Equal(requests, requests.Select(Carry));
        foreach (string label in (string[])["\e[2J", new string('x', ProgramIdentity.LengthMax + 1)])
            Assert.Null(Carry(new NoteProgram(new(7), Status(1) with { Identity = new("", "", label) })));
    }

    [Fact]
    public void ATenantReportsAndReadsOnlyForItself()
    {
        var tenant = new KeyOwner(5);
        Assert.Null(Rights.Objection(tenant, new NoteProgram(new(tenant.Mark(1)), Status(1))));
        Assert.NotNull(Rights.Objection(tenant, new NoteProgram(new(1), Status(1))));
        Assert.Equal(tenant, Rights.As(tenant, new GetUsage(1, false)).Asker);
        Assert.NotNull(Rights.Objection(KeyOwner.Operators, new NoteSparse(default, [])));
    }

    private static CouncilRequest? Carry(CouncilRequest request)
    {
        byte[] bytes = new byte[RequestCodec.BytesMax];
        return RequestCodec.TryDecode(bytes.AsSpan(0, RequestCodec.Encode(bytes, request)), out var read) ? read : null;
    }

    private static ProgramStatus Status(long seconds)
    {
        var totals = new ProgramTotals(
            seconds * 1000,
            seconds * 1000,
            seconds * 400_000_000,
            seconds * 500,
            seconds * 100,
            1,
            2
        );
        return new(new("host", "user", "label"), "udp", totals, 60 << 20, 64 << 20, 0, 3, 4);
    }

    private UsageReport Report(GetUsage request) =>
        new UsageSurvey(_machine.Holdings.All(), 0) { Events = _events.ToArray() }.Report(request);

    private void Join(int silo) =>
        Decide(new Join(new(default, $"s{silo}", new(++_counter), $"s{silo}:1", "", "", "", "", "", 1L << 40, false)));

    private SessionId Open(string name) => ((SessionResult)Decide(new OpenSession(++_counter, "", name, 0))).Session;

    private Result Allocate(SessionId session, string name, long size, SegmentKind kind = default, int copies = 1)
    {
        var command = new Allocate(session, 0, size, (byte)copies, SegmentFlags.None, default);
        return Decide(
            name.Length == 0
                ? command
                : command with
                {
                    Key = SegmentKey.FromName(name).Value,
                    Tag = SegmentTag.Of(name, kind),
                }
        );
    }

    private Result Decide(Command command)
    {
        _events.Prepare(_machine, command);
        RequestId id = command.Speaker.Value == 0 ? default : new(command.Speaker, 0, ++_counter);
        Result result = _machine.Apply(_machine.Decree + 1, id, command);
        if (result.Error == RumError.None)
            _events.Decided(_machine, command, result);
        return result;
    }
}
