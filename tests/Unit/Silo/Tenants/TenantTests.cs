using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Tenant numbers, namespaces, revocations and their export, in the state machine.</summary>
public sealed class TenantTests
{
    // Two names with the same hash.
    private const string First = "tenant862",
        Second = "tenant1394";

    private static readonly KeyOwner Hash = HashOf(First);
    private static readonly UInt128 Orders = SegmentKey.FromName("orders").Value;
    private static readonly Quota Small = new(1 << 20, 5, 5);
    private CouncilBench _council = NewCouncil();

    [Theory]
    [InlineData("quota", First)]
    [InlineData("session", First)]
    [InlineData("nothing", Second)]
    public void A_released_number_goes_to_its_quota_record_or_else_to_the_first_name(string known, string heir)
    {
        SessionId session = Open(First, Hash);
        _council.Allocate(session, 1, "orders");
        if (known != "session")
            Done(new CloseSession(session));
        if (known == "quota")
            Done(new SetQuota(First, Small));
        Upgrade();
        Done(new AdmitTenant(Second));
        Done(new AdmitTenant(First));
        Restart();

        string other = heir == First ? Second : First;
        Assert.Equal(Hash, Entry(heir).Number);
        Assert.NotEqual(Hash, Entry(other).Number);
        Assert.Equal(RumError.None, _council.Open(Open(heir), "orders", OpenMode.Read).Error);
        Assert.Equal(RumError.Forbidden, _council.Open(Open(other), "orders", OpenMode.Read).Error);
        Assert.Equal(RumError.Forbidden, _council.TryAllocate(Open(other), 1, out _, "orders"));
        Assert.Equal(RumError.Forbidden, _council.Say(new OpenSession(999, other, "", 0) { Owner = Hash }).Error);
    }

    [Fact]
    public void Each_tenant_has_its_own_names_and_all_share_those_without_an_owner()
    {
        Upgrade();
        SessionId web = Open("web"),
            shop = Open("shop"),
            keyless = _council.Session();
        SegmentId ofWeb = _council.Allocate(web, 1, "orders").Segment,
            common = _council.Allocate(keyless, 1, "common").Segment;
        Assert.Equal(RumError.NotFound, _council.Open(shop, "orders", OpenMode.Read).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new Free(shop, default, Orders)).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new Free(shop, ofWeb, default)).Error);
        Assert.Empty(_council.Machine.HoldersAgainst(new Free(shop, ofWeb, default)));
        Assert.Equal(ofWeb, Opened(keyless, "orders"));
        SegmentId ofShop = _council.Allocate(shop, 1, "orders").Segment;
        Restart();

        Assert.Equal((ofWeb, ofShop, common), (Opened(web, "orders"), Opened(shop, "orders"), Opened(shop, "common")));
        Assert.Equal(RumError.AlreadyExists, _council.TryAllocate(web, 1, out _, "common"));
        Assert.Contains($"{ofShop} of tenant shop", _council.Say(new Free(default, default, Orders)).Message);
        Assert.Equal(RumError.InvalidArgument, _council.TryAllocate(keyless, 1, out _, "orders"));
        Done(new Free(web, default, Orders));
        Assert.Equal(ofShop, Opened(keyless, "orders"));
    }

    [Fact]
    public void A_restore_replaces_only_the_same_tenants_segment()
    {
        Upgrade();
        SegmentId kept = _council.Allocate(Open("shop"), 1, "orders").Segment;
        _council.Allocate(Open("web"), 1, "orders");
        Done(new AdmitTenant("blog"));
        SessionId restorer = _council.Session();
        Done(new OpenRestore(restorer, "s", 5, Replaces: true));
        SegmentId ofWeb = Restore("web"),
            ofBlog = Restore("blog");
        Restart();
        Assert.Equal(RumError.SegmentBusy, _council.Open(Open("blog"), "orders", OpenMode.Read).Error);
        Assert.Equal(RumError.NotFound, _council.Open(Open("other"), "orders", OpenMode.Read).Error);
        Done(new CommitRestore(restorer));
        Restart();

        Assert.Equal(3, _council.Status.Segments);
        Assert.Equal(
            [ofWeb, ofBlog, kept],
            ((string[])["web", "blog", "shop"]).Select(it => Opened(Open(it), "orders"))
        );

        SegmentId Restore(string tenant) =>
            Assert
                .IsType<SegmentResult>(
                    _council.Say(
                        new RestoreSegment(new Allocate(restorer, Orders, 1, 1, SegmentName.PerTenant, default))
                        {
                            Owner = Entry(tenant).Number,
                        }
                    )
                )
                .Segment;
    }

    [Fact]
    public void An_operator_moves_a_number_and_quotas_and_generations_stay_with_the_names()
    {
        Upgrade();
        SessionId wrong = Open(Second);
        SegmentId data = _council.Allocate(wrong, 1, "orders").Segment;
        Done(new SetQuota(First, Small));
        Done(new RevokeTenantKeys(Second, 3));
        SegmentId inTheWay = _council.Allocate(Open(First), 1, "new").Segment;
        Assert.Equal(RumError.SegmentBusy, _council.Say(new BindTenant(First, Hash)).Error);
        Done(new CloseSession(_council.Machine.Sessions.Last()));
        Done(new Free(default, inTheWay, default));

        Done(new BindTenant(First, Hash));
        Restart();
        Assert.False(_council.Machine.IsOpen(wrong));
        Assert.Equal(new TenantEntry(First, Hash, 0, Small), Entry(First));
        Assert.Equal((3u, Quota.Unlimited), (Entry(Second).Generation, Entry(Second).Limits));
        Assert.Equal(data, Opened(Open(First), "orders"));
        Assert.Equal(RumError.NotFound, _council.Open(Open(Second), "orders", OpenMode.Read).Error);
    }

    [Fact]
    public void An_import_renumbers_keeps_quotas_and_never_undoes_a_revocation()
    {
        Assert.Empty(_council.Machine.ExportTenants());
        Upgrade();
        Done(new SetQuota(First, Small));
        Done(new RevokeTenantKeys(First, 2));
        Done(new SetQuota("web", Small));
        for (int i = 0; i < 200; i++)
            Done(new AdmitTenant($"{i}".PadLeft(KeyOwner.NameMax, 'x')));
        byte[] exported = _council.Machine.ExportTenants();

        _council = NewCouncil();
        Upgrade();
        Done(new AdmitTenant(Second));
        Done(new RevokeTenantKeys("web", 7));
        Done(new SetQuota("web", Small with { Sessions = 9 }));
        var numbers = new Dictionary<KeyOwner, KeyOwner>();
        foreach (ImportTenants import in TenantCodec.ToImports(exported)!)
        {
            Assert.True(RequestCodec.Encode(new byte[RequestCodec.BytesMax], new CommandRequest(default, import)) > 0);
            foreach ((KeyOwner was, KeyOwner now) in Assert.IsType<TenantsImported>(_council.Say(import)).Numbers)
                numbers.Add(was, now);
        }
        Restart();

        Assert.Equal(202, numbers.Count);
        Assert.Equal(Hash, Assert.Single(numbers, static it => it.Key != it.Value).Key);
        Assert.Equal(new TenantEntry(First, numbers[Hash], 2, Small), Entry(First));
        Assert.Equal((7u, 9L), (Entry("web").Generation, Entry("web").Limits.Sessions));
        Assert.Equal(RumError.InvalidArgument, _council.Say(new ImportTenants(exported[..40])).Error);
    }

    [Fact]
    public void Tenant_commands_change_nothing_below_the_level() =>
        Assert.Equal(RumError.Incompatible, _council.Say(new RevokeTenantKeys("web", 1)).Error);

    private static KeyOwner HashOf(string name) => KeyOwner.OfTenant(Encoding.UTF8.GetBytes(name));

    private static CouncilBench NewCouncil()
    {
        var council = new CouncilBench();
        council.Join("a", 16 * CouncilBench.Extent);
        return council;
    }

    private void Upgrade() => Done(new RaiseLevel(FeatureLevel.V02));

    private void Done(Command command) => Assert.Equal("", _council.Say(command).Message);

    private TenantEntry Entry(string name) =>
        Assert.IsType<TenantsAnswer>(_council.Machine.Query(new ListTenants())).Tenants.Single(it => it.Name == name);

    private SessionId Open(string name)
    {
        Done(new AdmitTenant(name));
        return Open(name, Entry(name).Number);
    }

    private SessionId Open(string name, KeyOwner number) =>
        Assert
            .IsType<SessionResult>(
                _council.Say(new OpenSession((UInt128)(ulong)_council.Log.Count + 1, name, name, 0) { Owner = number })
            )
            .Session;

    private SegmentId Opened(SessionId session, string name) =>
        Assert.IsType<SegmentResult>(_council.Open(session, name, OpenMode.Read)).Segment;

    private void Restart()
    {
        byte[] state = CouncilSnapshot.Encode(_council.Machine);
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? machine));
        machine.Verify();
        Assert.Equal(state, CouncilSnapshot.Encode(machine));
        _council.Machine = machine;
    }
}
