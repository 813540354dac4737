using System.Collections.Concurrent;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Segments;

/// <summary>A silo's part in watching names, over the real state machine.</summary>
public sealed class NameWatchTests
{
    private readonly CouncilMachine _machine = new(Guid.Empty, 1, 64);
    private readonly NameFeed _feed;
    private uint _counter;

    public NameWatchTests()
    {
        _feed = new NameFeed((request, _) => Task.FromResult(_machine.Query(request)), () => _machine.Decree);
        Restart(0);
        Restart(1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_feed_misses_no_change_and_asks_nothing_while_the_log_stands(int seed)
    {
        var random = new Random(seed);
        SessionId session = Open(default);
        FollowedName[] names =
        [
            .. Enumerable.Range(1, 5).Select(it => new FollowedName(new((uint)it, default), () => { })),
        ];
        Array.ForEach(names, _feed.Add);
        await _feed.RefreshAsync(names);
        int losses = 0;
        for (int step = 0; step < 300; step++)
        {
            FollowedName name = names[random.Next(names.Length)];
            NameNotice old = name.Notice!;
            _ = random.Next(12) switch
            {
                < 4 => Allocate(session, name.Name.Key),
                < 6 => Decide(new Resize(session, new(old.State.Version), random.Next(1, 200 << 20))),
                < 9 => Decide(new Free(session, default, name.Name.Key)),
                < 11 => Decide(new CloseSession(Open(default))),
                _ => Restart(random.Next(2)),
            };
            await _feed.CatchUpAsync();
            name.Learn(old);
            Assert.All(names, it => Assert.Equal(Shown(it.Name.Key), it.Notice!.State));
            losses += names.Count(static it => it.Notice!.State.IsLost);
            long questions = _feed.Questions;
            await _feed.CatchUpAsync();
            Assert.Equal(questions, _feed.Questions);
        }
        Assert.NotEqual(0, losses);
    }

    [Fact]
    public async Task A_lost_notice_only_delays()
    {
        var grains = new MuteGrains();
        var watchers = new NameWatchers(_feed);
        watchers.Attach(grains);
        await HearsAsync();
        grains.Notice = new NameNotice(new NameState(7, 4096, false), 2);
        await HearsAsync();
        Assert.Equal(0, _feed.Questions);

        Task HearsAsync()
        {
            var heard = new ConcurrentQueue<NameState>();
            return Eventually.Async(
                () =>
                {
                    watchers.Take(default, new WatchName(default, 1, 0), it =>
                        heard.Enqueue(((NamesAnswer)it).States[0])
                    );
                    return heard.Contains(grains.Notice.State);
                },
                "a renewal brings the state"
            );
        }
    }

    [Fact]
    public void A_tenant_at_its_limit_is_refused_and_others_are_not()
    {
        var watchers = new NameWatchers(_feed);
        var errors = new ConcurrentQueue<RumError>();
        for (int i = 0; i <= NameWatchers.PerTenantMax; i++)
            watchers.Take(new ControlOrigin(i, default), new(default, 1, 0), it => errors.Enqueue(it.Error));
        watchers.Take(default, new(new(new KeyOwner(5).Mark(1)), 1, 0), it => errors.Enqueue(it.Error));
        Assert.Single(errors, static it => it != RumError.None);
        Assert.Equal(NameWatchers.PerTenantMax + 1, watchers.Count);
    }

    [Fact]
    public void A_tenant_watches_only_what_it_could_open()
    {
        (KeyOwner owner, KeyOwner other) = (new(5), new(6));
        SessionId session = Open(owner);
        // At this feature level, tenants share one namespace.
        Allocate(session, 1);
        var answer = (NamesAnswer)_machine.Query(new GetNames([new(1, owner), new(1, other)]));
        Assert.Equal([Shown(1), new NameState { Refusal = RumError.Forbidden }], answer.States);
        Assert.Null(Rights.Objection(owner, new WatchName(session, 1, 0)));
        Assert.NotNull(Rights.Objection(other, new WatchName(session, 1, 0)));
        Assert.NotNull(Rights.Objection(other, new WatchName(default, 1, 0)));
        Assert.NotNull(Rights.Objection(owner, new GetNames([])));
    }

    private NameState Shown(UInt128 key) =>
        _machine.Query(new ShowSegment(key, default)) is SegmentAnswer { Details: { } it }
            ? new(it.Info.Id.Value, it.Info.Size, it.Places.Any(static place => place.Silo.Value == 0))
            : default;

    private Result Restart(int silo) =>
        Decide(new Join(new(default, $"s{silo}", new(++_counter), $"s{silo}:1", "", "", "", "", "", 1L << 40, false)));

    private SessionId Open(KeyOwner owner) =>
        ((SessionResult)Decide(new OpenSession(++_counter, "", "test", 0) { Owner = owner })).Session;

    private Result Allocate(SessionId session, UInt128 key) =>
        Decide(new Allocate(session, key, 4096, 1, SegmentFlags.None, default));

    private Result Decide(Command command) =>
        _machine.Apply(
            _machine.Decree + 1,
            command.Speaker.Value == 0 ? default : new RequestId(command.Speaker, 0, ++_counter),
            command
        );

    private sealed class MuteGrains : INameGrains
    {
        public NameNotice Notice { get; set; } = new(default, 1);

        public Task<NameNotice?> SubscribeAsync(WatchedName name, ulong atLeast) =>
            Task.FromResult<NameNotice?>(Notice);
    }
}
