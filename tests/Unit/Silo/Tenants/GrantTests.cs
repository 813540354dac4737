using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.StateMachine;
using static Rum.Tests.Unit.Core.VersionBench;

namespace Rum.Tests.Unit.Core;

/// <summary>The tenant lab lets the tenant web read its names.</summary>
public sealed class GrantTests
{
    private const long Extent = CouncilBench.Extent;
    private const string Address = "rum://lab/features";
    private readonly CouncilBench _council = new();
    private readonly SessionId _lab,
        _web,
        _shop;

    public GrantTests()
    {
        _council.Join("a", 16 * Extent);
        _council.Must(new RaiseLevel(FeatureLevel.V05));
        _council.Must(new KeepPrivate(true));
        (_lab, _web, _shop) = (Connect("lab"), Connect("web"), Connect("shop"));
    }

    private IReadOnlyList<GrantedRead> Reads => Ask<ReadersAnswer>(new GetReaders()).Reads;

    [Fact]
    public void A_grant_covers_later_versions_and_leaves_the_reader_its_own_names()
    {
        SegmentId first = _council.Publish(_lab, "features"),
            own = _council.Publish(_web, "features");
        Assert.Equal((RumError.NotFound, default), (Read(_web).Error, StateOf(_web)));
        Set(on: true);
        Assert.Equal(
            (first, KeyOf(Address), 0UL),
            Read(_web) is SegmentResult it ? (it.Segment, it.Key, it.Token) : default
        );
        SegmentId second = _council.Publish(_lab, "features");
        _council.Reload();

        Assert.Equal((second, own), (Opened(Read(_web)), Opened(Read(_web, "features"))));
        Assert.Equal(second.Value, StateOf(_web).Version);
        Assert.Equal([new(Of(_web), first), new(Of(_web), second)], Reads);
        Assert.Equal((RumError.NotFound, default), (Read(_shop).Error, StateOf(_shop)));
    }

    [Fact]
    public void A_revocation_takes_what_is_open_and_frees_superseded_versions()
    {
        SegmentId first = _council.Publish(_lab, "features"),
            other = _council.Publish(_lab, "labels");
        Set(on: true);
        Set(on: true, "labels");
        Read(_web);
        Read(_web, "rum://lab/labels");
        SegmentId second = _council.Publish(_lab, "features");
        Read(_web);
        _council.Reload();
        Set(on: false);
        Set(on: false);
        _council.Reload();

        Assert.Equal([first, second], Ask<RevokedAnswer>(new GetView(0, _web)).Segments);
        Assert.Equal([other, second], _council.Segments().Select(static it => it.Id));
        Assert.Equal([new GrantedRead(Of(_web), other)], Reads);
        Assert.Equal((RumError.Forbidden, RumError.Forbidden), (Read(_web).Error, StateOf(_web).Refusal));
        Set(on: true);
        Assert.Equal(second, Opened(Read(_web)));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_grantee_changes_nothing(bool isPublished)
    {
        SegmentId id = isPublished
            ? _council.Publish(_lab, "features")
            : _council.Allocate(_lab, 1, "features").Segment;
        _council.Must(new Close(_lab, id));
        Set(on: true);
        Assert.Equal(0UL, ((SegmentResult)_council.Open(_web, Address, OpenMode.WriteElseRead)).Token);
        SegmentInfo before = _council.Segments().Single();
        var tag = SegmentTag.Of(Address, default);
        Command[] refused =
        [
            new Open(_web, KeyOf(Address), OpenMode.Write),
            new Free(_web, id, default),
            new Free(_web, default, KeyOf(Address)),
            new Resize(_web, id, 2),
            new BeginClone(_web, id, default),
            new SetCopies(_web, 1, [id]),
            new SetGrant(_web, Address, "shop", true) { Owner = Of(_web) },
            new Allocate(_web, KeyOf(Address), 1, 1, default, default),
            new Allocate(_shop, KeyOf(Address), 1, 1, default, default) { Tag = tag },
            new BeginDraft(_web, KeyOf(Address)) { Tag = tag },
        ];
        Assert.All(refused, it =>
            Assert.NotEqual(RumError.None, (_council.Machine.Objection(it) ?? _council.Say(it)).Error)
        );
        Assert.Equal(before, _council.Segments().Single());
    }

    [Fact]
    public void A_grantee_keeps_its_owner_neither_from_deleting_nor_from_using_its_quota()
    {
        _council.Must(new SetQuota("lab", new(3 * Extent, Quota.None, Quota.None)));
        SegmentId plain = _council.Allocate(_lab, 1, "features").Segment;
        Set(on: true);
        Read(_web);
        var free = new Free(_lab, plain, default);
        Assert.Null(_council.Machine.Objection(free));
        _council.Must(free);
        List<SegmentId> versions = [];
        for (int i = 0; i < 5; i++)
        {
            versions.Add(_council.Publish(_lab, "features", Extent));
            Read(_web);
            _council.Reload();
        }

        Assert.Equal(RumError.OutOfMemory, _council.TryAllocate(_lab, 3 * Extent, out _));
        Assert.Equal(versions[2..], _council.Segments().Select(static it => it.Id));
        Assert.Equal([plain, .. versions[..2]], Ask<RevokedAnswer>(new GetView(0, _web)).Segments);
    }

    [Fact]
    public void An_import_brings_grants_back_and_undoes_no_revocation()
    {
        _council.Publish(_lab, "features");
        Set(on: true);
        Assert.True(TenantCodec.TryReadExport(_council.Machine.ExportTenants(), out _, out var granted));
        Set(on: false);
        Assert.True(TenantCodec.TryReadExport(_council.Machine.ExportTenants(), out _, out var revoked));
        _council.Must(new ImportGrants([.. granted, new("lab", "features", "shop")]));
        Assert.Equal((RumError.Forbidden, RumError.None), (Read(_web).Error, Read(_shop).Error));

        Set(on: true);
        _council.Must(new ImportGrants([.. revoked, new("lab", "features", "shop", 2)]));
        Assert.Equal((RumError.None, RumError.Forbidden), (Read(_web).Error, Read(_shop).Error));
        Assert.Equal([Of(_web)], Reads.Select(static it => it.Reader));
        string longest = new('x', KeyOwner.NameMax);
        Grant[] most = [.. Enumerable.Repeat(new Grant(longest, new('x', 255), longest), ImportGrants.GrantsMax)];
        Assert.True(
            RequestCodec.Encode(new byte[RequestCodec.BytesMax], new CommandRequest(default, new ImportGrants(most)))
                > 0
        );
    }

    [Fact]
    public void A_number_that_goes_to_another_tenant_takes_no_readers_along()
    {
        _council.Publish(_lab, "features");
        Set(on: true);
        Read(_web);
        _council.Must(new BindTenant("other", Of(_lab)));
        Assert.Empty(Reads);
        Assert.Equal(RumError.NotFound, Read(_web).Error);
    }

    [Fact]
    public void At_its_limit_an_owner_reuses_a_revoked_grant_which_no_import_brings_back()
    {
        _council.Publish(_lab, "features");
        Set(on: true);
        for (int i = 1; i < GrantLifecycle.PerOwnerMax; i++)
            _council.Must(new SetGrant(default, "features", $"t{i}", true) { Owner = Of(_lab) });
        var further = new SetGrant(default, "features", "shop", true) { Owner = Of(_lab) };
        Assert.Contains("Revoke one first", _council.Say(further).Message);
        Set(on: false);
        _council.Must(further);
        _council.Must(new ImportGrants([new("lab", "features", "web")]));
        Assert.Equal((RumError.NotFound, RumError.None), (Read(_web).Error, Read(_shop).Error));
    }

    [Fact]
    public void Operators_grant_their_own_and_a_library_that_cannot_let_go_reads_nothing()
    {
        SegmentId id = _council.Allocate(_council.Session(), 1, "prices").Segment;
        _council.Must(new SetGrant(default, "prices", "web", true));
        Assert.Equal(id, Opened(Read(_web, "rum:///prices")));
        Assert.Equal(RumError.Incompatible, Read(_council.SessionOf("web"), "rum:///prices").Error);
        Assert.Equal(
            RumError.NotFound,
            _council.Say(new SetGrant(_lab, "prices", "web", true) { Owner = Of(_lab) }).Error
        );
    }

    [Fact]
    public void A_tenant_is_told_the_same_of_another_tenants_segment_as_of_none()
    {
        SegmentId id = _council.Allocate(_lab, 1, "features").Segment;
        Set(on: true);
        string[] before = Answers();
        _council.Must(new Free(_lab, id, default));
        Assert.Equal(before, Answers());
        Assert.Empty(Ask<GrantsAnswer>(new ListGrants(0) { Asker = Of(_shop) }).Grants);
        Assert.Single(Ask<GrantsAnswer>(new ListGrants(0) { Asker = Of(_web) }).Grants);

        string[] Answers() =>
            [
                _council.Machine.Query(new ShowSegment(default, id) { Asker = Of(_shop) }).Message,
                _council.Machine.Query(new ShowSegment(KeyOf("features"), id) { Asker = Of(_shop) }).Message,
                _council.Machine.Query(new ShowSegment(KeyOf(Address), default) { Asker = Of(_shop) }).Message,
                _council.Say(new Free(_shop, id, default)).Message,
                _council.Say(new Close(_shop, id)).Message,
                Read(_shop).Message,
                $"{_council.Segments(new ListSegments(default, 10) { Asker = Of(_shop) }).Count}",
            ];
    }

    private static KeyOwner Of(SessionId session) => KeyOwner.Of(session.Value);

    private static SegmentId Opened(Result result) => Assert.IsType<SegmentResult>(result).Segment;

    private SessionId Connect(string tenant)
    {
        _council.Must(new AdmitTenant(tenant));
        var open = new OpenSession(SessionNonce.Revocable((ulong)_council.Log.Count), tenant, tenant, 0);
        return (
            (SessionResult)_council.Must(open with { Owner = KeyOwner.OfTenant(Encoding.UTF8.GetBytes(tenant)) })
        ).Session;
    }

    private void Set(bool on, string name = "features") =>
        _council.Must(new SetGrant(_lab, name, "web", on) { Owner = Of(_lab) });

    private Result Read(SessionId session, string name = Address) => _council.Open(session, name, OpenMode.Read);

    private NameState StateOf(SessionId session) =>
        Ask<NamesAnswer>(new GetNames([new(KeyOf(Address), Of(session))])).States.Single();

    private T Ask<T>(CouncilRequest request) => Assert.IsType<T>(_council.Machine.Query(request));
}
