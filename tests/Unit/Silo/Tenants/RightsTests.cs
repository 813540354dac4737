using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// What the key of a request allows: tenants have what is theirs, operators all but what silos say to each other.
/// </summary>
public sealed class RightsTests
{
    private static readonly KeyOwner Web = KeyOwner.OfTenant("web"u8),
        Shop = KeyOwner.OfTenant("shop"u8);
    private static readonly UInt128 Orders = SegmentKey.FromName("orders").Value;
    private readonly CouncilBench _council = new();

    public RightsTests() => _council.Join("a", 16 * CouncilBench.Extent);

    [Fact]
    public void A_tenant_has_its_own_segments_and_nobodys()
    {
        SessionId web = Open(Web, "web"),
            shop = Open(Shop, "shop"),
            keyless = _council.Session();
        SegmentId its = _council.Allocate(web, 1, "orders").Segment,
            old = _council.Allocate(keyless, 1, "old").Segment;
        Assert.Equal((Web, default(KeyOwner)), (KeyOwner.Of(its.Value), KeyOwner.Of(old.Value)));
        Restart();

        Command[] refused =
        [
            new Open(shop, Orders, OpenMode.Read),
            new Free(shop, default, Orders),
            new Free(shop, its, default),
            new Allocate(shop, Orders, 1, 1, default, default),
        ];
        foreach (Command command in refused)
        {
            Result result = _council.Say(command);
            Assert.Equal(RumError.Forbidden, result.Error);
            Assert.Contains("another tenant's", result.Message, StringComparison.Ordinal);
        }
        Assert.Equal(RumError.None, _council.Say(new Open(keyless, Orders, OpenMode.Read)).Error);
        Assert.Equal(RumError.None, _council.Open(shop, "old", OpenMode.Read).Error);
        Assert.True(Web.MayUse(its) && Web.MayUse(old) && !Shop.MayUse(its) && KeyOwner.Operators.MayUse(its));
        Assert.True(Web.MaySpeakFor(web) && !Shop.MaySpeakFor(web) && !Shop.MaySpeakFor(keyless));
        // Its number is one of those that were given, so silos hear that it was freed.
        Assert.Equal(RumError.None, _council.Say(new CloseSession(web)).Error);
        Assert.Equal(RumError.None, _council.Say(new Free(default, its, default)).Error);
        Assert.Equal(
            [its],
            Assert
                .IsType<DropsAnswer>(_council.Machine.Query(new Audit([its, old])))
                .Drops.Select(static drop => drop.Segment)
        );
        _council.Machine.Verify();
    }

    /// <summary>Whose number is the highest says nothing about who comes next.</summary>
    [Fact]
    public void Tenants_come_and_go_in_any_order()
    {
        KeyOwner[] owners = [Web, Shop, default, Shop, Web, default, Web];
        var sessions = new List<SessionId>();
        foreach (KeyOwner owner in owners)
        {
            sessions.Add(owner == default ? _council.Session() : Open(owner, owner == Web ? "web" : "shop"));
            Assert.Equal(owner, KeyOwner.Of(_council.Allocate(sessions[^1], 1).Segment.Value));
        }
        Restart();
        var listed = new List<SessionId>();
        for (
            SessionsAnswer? answer = null;
            answer is null || answer.More;
            listed.AddRange(answer.Sessions.Select(static session => session.Id))
        )
            answer = Assert.IsType<SessionsAnswer>(_council.Machine.Query(new ListSessions(listed.LastOrDefault(), 2)));
        Assert.Equal(sessions, listed);
        foreach (SessionId session in sessions)
            Assert.Equal(RumError.None, _council.Say(new CloseSession(session)).Error);
        Assert.Equal(0, _council.Status.Segments);
    }

    [Fact]
    public void Names_that_silos_cannot_tell_apart_are_refused_while_both_are_there()
    {
        SessionId web = Open(Web, "web");
        Result other = _council.Say(new OpenSession(99, "shop", "other", 0) { Owner = Web });
        Assert.Equal(RumError.Forbidden, other.Error);
        _council.Say(new CloseSession(web));
        Assert.Equal(RumError.None, _council.Say(new OpenSession(99, "shop", "other", 0) { Owner = Web }).Error);
    }

    [Fact]
    public void The_council_hears_from_each_what_his_key_allows()
    {
        var life = new Incarnation(1);
        var silo = new SiloId(1);
        SessionId own = new(Web.Mark(5)),
            another = new(Shop.Mark(5)),
            nobodys = new(5);
        CouncilRequest[] tenants =
        [
            new CommandRequest(default, new OpenSession(1, "", "", 0)),
            new CommandRequest(default, new CloseSession(own)),
            new CommandRequest(default, new Free(own, default, Orders)),
            new Heartbeat(own),
            new WatchExit(own, 1),
            new GetView(0),
            new GetView(0, own),
            new Describe(),
            new GetServedView(),
            new ListGateways(),
            new ShowSegment(default, new SegmentId(Web.Mark(7))),
            new GetLastWriter(new SegmentId(Web.Mark(7))),
            new CommandRequest(default, new Free(default, new SegmentId(Web.Mark(7)), default)),
            new CommandRequest(default, new SetCopies(default, 1, [new(Web.Mark(7))])),
        ];
        CouncilRequest[] operators =
        [
            new CommandRequest(default, new Drain(silo, true)),
            new CommandRequest(default, new Configure(2)),
            new CommandRequest(default, new Suspect(silo, life)),
            new CommandRequest(default, new BeginSnapshot("now", 1)),
            new CommandRequest(default, new DeleteSnapshot(1)),
            new CommandRequest(default, new Free(default, default, Orders)),
            new CommandRequest(default, new CloseSession(another)),
            new CommandRequest(default, new Open(another, Orders, OpenMode.Read)),
            new CommandRequest(default, new Open(nobodys, Orders, OpenMode.Read)),
            new Heartbeat(another),
            new WatchExit(another, 1),
            new CommandRequest(default, new Free(default, new SegmentId(Shop.Mark(7)), default)),
            new CommandRequest(default, new SetCopies(default, 1, [])),
            new CommandRequest(default, new SetCopies(default, 1, [new(Web.Mark(7)), new(7)])),
            new CommandRequest(default, new SetGrant(another, "orders", "web", true)),
            new CommandRequest(default, new ImportGrants([])),
            new GetLastWriter(new SegmentId(Shop.Mark(7))),
            new ReadMembership(),
            new CommandRequest(default, new SetPlane(PlaneChoice.Default)),
            new CommandRequest(default, new BindTenant("web", Shop)),
            new CommandRequest(default, new RevokeTenantKeys("shop", 1)),
            new CommandRequest(default, new ImportTenants([])),
            new CommandRequest(default, new PermitStop(silo, life)),
            new CommandRequest(default, new PermitAllStops()),
        ];
        CouncilRequest[] silos =
        [
            new CommandRequest(default, new Join(CouncilBench.Silo("b", 9, 0))),
            new CommandRequest(default, new Leave(silo, life)),
            new CommandRequest(default, new Dropped(silo, life, 1)),
            new CommandRequest(default, new CaughtUpTogether(new SiloLife(silo, life), [])),
            new CommandRequest(default, new CloseSession(own)) { Carried = true },
            new SiloHeartbeat(silo, life, 1),
            new CommandRequest(default, new AdmitTenant("web")),
            new CommandRequest(default, new ReserveSparse(silo, life, 1, 0, 0)),
            new CommandRequest(default, new OfferMemory(new SiloLife(silo, life), 0, false)),
            new CommandRequest(default, new RelieveSilo(new SiloLife(silo, life), false, [], [])),
            new CommandRequest(default, new PutMembershipRow(new MembershipRow("a", 1, "", 0, []), 0, 0)),
            new CommandRequest(default, new TouchMembershipRow("a", 0)),
            new CommandRequest(default, new RemoveMembershipRows([1])),
            new CountHeartbeats([]),
            new ReviewSessions([]),
            new RenewLeases([]),
            new GetReaders(),
            new GetQuota(Shop),
            new GetDrops(silo, life, 0),
        ];
        Assert.All(tenants, request => Assert.Null(Rights.Objection(Web, request)));
        Assert.All(operators, request => Assert.NotNull(Rights.Objection(Web, request)));
        Assert.All(tenants.Concat(operators), request => Assert.Null(Rights.Objection(KeyOwner.Operators, request)));
        foreach (CouncilRequest request in silos)
        {
            Assert.Contains("root key", Rights.Objection(Web, request), StringComparison.Ordinal);
            Assert.Contains("root key", Rights.Objection(KeyOwner.Operators, request), StringComparison.Ordinal);
            Assert.Null(Rights.Objection(default, request));
        }
        var opened = (CommandRequest)
            Rights.As(Web, new CommandRequest(default, new OpenSession(1, "shop", "", 0) { Owner = Shop }));
        Assert.Equal(Web, ((OpenSession)opened.Command).Owner);
        var grant = new CommandRequest(default, new SetGrant(default, "orders", "web", true) { Owner = Shop });
        Assert.Equal(Web, ((SetGrant)((CommandRequest)Rights.As(Web, grant)).Command).Owner);
        Assert.Equal(Web, Rights.As(Web, new ListSessions(default, 1)).Asker);
    }

    /// <summary>What a name's number is stands in the numbers of segments that are stored: it never changes.</summary>
    [Fact]
    public void A_tenants_number_is_the_same_for_ever() => Assert.Equal((1485978u, 1033932u), (Web.Value, Shop.Value));

    private SessionId Open(KeyOwner owner, string name) =>
        Assert
            .IsType<SessionResult>(
                _council.Say(new OpenSession((UInt128)(ulong)_council.Log.Count + 1, name, name, 0) { Owner = owner })
            )
            .Session;

    private void Restart()
    {
        byte[] state = CouncilSnapshot.Encode(_council.Machine);
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? machine));
        machine.Verify();
        Assert.Equal(state, CouncilSnapshot.Encode(machine));
        _council.Machine = machine;
    }
}
