using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>What the council allows, charges and shows of a clone.</summary>
public sealed class CloneLifecycleTests
{
    private const long Extent = CouncilBench.Extent;

    private static readonly UInt128 Key = SegmentKey.FromName("copy").Value;
    private readonly CouncilBench _council = new();

    public CloneLifecycleTests() => _council.Join("a", 5 * Extent);

    [Fact]
    public void It_is_refused_until_every_silo_is_upgraded()
    {
        SessionId session = _council.Session();
        SegmentId source = _council.Allocate(session, Extent).Segment;
        Assert.Equal(RumError.Incompatible, _council.Say(new BeginClone(session, source, Key)).Error);
        Assert.Equal(Extent, _council.Charged);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_committed_clone_has_its_name_and_outlives_its_session(bool commits)
    {
        SessionId session = Upgraded(),
            other = _council.Session();
        SegmentResult source = _council.Allocate(session, 2 * Extent);
        var clone = Assert.IsType<SegmentResult>(_council.Say(new BeginClone(session, source.Segment, Key)));
        Assert.Equal((source.Size, source.FirstShard, source.Token), (clone.Size, clone.FirstShard, clone.Token));
        Assert.Equal(RumError.NotFound, _council.Open(other, "copy", OpenMode.Read).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new CommitClone(other, clone.Segment, Key)).Error);
        Reload();
        if (commits)
            Assert.Equal(RumError.None, _council.Say(new CommitClone(session, clone.Segment, Key)).Error);
        _council.Say(new CloseSession(session));
        _council.DropAll();
        Reload();
        Assert.Equal(commits ? RumError.None : RumError.NotFound, _council.Open(other, "copy", OpenMode.Write).Error);
        Assert.Equal(commits ? 2 * Extent : 0, _council.Charged);
    }

    [Fact]
    public void It_needs_the_writer_a_free_name_capacity_and_all_pages()
    {
        SessionId session = Upgraded();
        SegmentId source = _council.Allocate(session, 2 * Extent, "source").Segment;
        Assert.Equal(RumError.ReadOnly, _council.Say(new BeginClone(_council.Session(), source, 0)).Error);
        var clone = Assert.IsType<SegmentResult>(_council.Say(new BeginClone(session, source, Key)));
        Assert.Equal(RumError.OutOfMemory, _council.Say(new BeginClone(session, source, 0)).Error);
        _council.Allocate(session, 1, "copy");
        Assert.Equal(RumError.AlreadyExists, _council.Say(new BeginClone(session, source, Key)).Error);
        Assert.Equal(RumError.AlreadyExists, _council.Say(new CommitClone(session, clone.Segment, Key)).Error);
        _council.Join("a", 5 * Extent);
        Assert.Equal(RumError.ShardLost, _council.Say(new CommitClone(session, clone.Segment, 0)).Error);
        Assert.Equal(RumError.ShardLost, _council.Say(new BeginClone(session, source, 0)).Error);
        Reload();
    }

    [Fact]
    public void It_counts_against_the_quota_and_is_named_in_the_namespace_of_its_tenant()
    {
        Upgraded();
        SessionId web = SessionOf("web"),
            shop = SessionOf("shop");
        _council.Say(new SetQuota("web", new Quota(2 * Extent, Quota.None, Quota.None)));
        SegmentId source = _council.Allocate(web, Extent).Segment;
        Assert.Equal(RumError.NotFound, _council.Say(new BeginClone(shop, source, 0)).Error);
        var clone = Assert.IsType<SegmentResult>(_council.Say(new BeginClone(web, source, Key)));
        Assert.Equal(RumError.None, _council.Say(new CommitClone(web, clone.Segment, Key)).Error);
        Assert.Contains("tenant web has a quota", _council.Say(new BeginClone(web, source, 0)).Message);
        Assert.Equal(RumError.NotFound, _council.Open(shop, "copy", OpenMode.Read).Error);
        Assert.Equal(RumError.None, _council.Open(web, "copy", OpenMode.Write).Error);
        Reload();
    }

    private SessionId Upgraded()
    {
        _council.Say(new RaiseLevel(FeatureLevel.V02));
        return _council.Session();
    }

    private SessionId SessionOf(string tenant)
    {
        KeyOwner owner = KeyOwner.OfTenant(System.Text.Encoding.UTF8.GetBytes(tenant));
        var open = new OpenSession((UInt128)(ulong)_council.Log.Count + 1, tenant, tenant, 0) { Owner = owner };
        return Assert.IsType<SessionResult>(_council.Say(open)).Session;
    }

    private void Reload()
    {
        _council.Machine.Verify();
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out CouncilMachine? machine));
        _council.Machine = machine;
    }
}
