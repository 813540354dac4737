using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>What a tenant may have at most, in memory, sessions and segments; others aren't touched by it.</summary>
public sealed class QuotaTests
{
    private const long Extent = CouncilBench.Extent,
        None = Quota.None;

    private static readonly KeyOwner Web = KeyOwner.OfTenant("web"u8),
        Shop = KeyOwner.OfTenant("shop"u8);
    private readonly CouncilBench _council = new();

    public QuotaTests() => _council.Join("a", 64 * Extent);

    [Fact]
    public void Who_has_what_he_may_have_is_refused_with_the_figures()
    {
        SessionId web = Open(Web, "web"),
            shop = Open(Shop, "shop");
        Set("web", new Quota(4 * Extent, None, None));
        SegmentId its = _council.Allocate(web, 3 * Extent).Segment;
        Assert.Equal(RumError.OutOfMemory, _council.TryAllocate(web, 2 * Extent, out string why));
        Assert.Contains("tenant web has a quota of 256 MiB, uses 192 MiB and requests 128 MiB more", why);
        Assert.Equal(RumError.None, _council.TryAllocate(shop, 8 * Extent, out _));
        Assert.Equal(RumError.None, _council.Say(new Resize(web, its, 4 * Extent)).Error);
        Assert.Equal(RumError.OutOfMemory, _council.Say(new Resize(web, its, (4 * Extent) + 1)).Error);
        // What is given back may be had again, and no more than that.
        Assert.Equal(RumError.None, _council.Say(new ChargeExtents(web, its, 0, 2, Charged: false)).Error);
        Assert.Equal(RumError.None, _council.TryAllocate(web, Extent, out _));
        _council.DropAll();
        Assert.Equal(RumError.OutOfMemory, _council.Say(new ChargeExtents(web, its, 0, 2, Charged: true)).Error);
        Assert.Equal(RumError.None, _council.Say(new ChargeExtents(web, its, 0, 1, Charged: true)).Error);
        _council.Machine.Verify();
    }

    [Fact]
    public void Copies_count_and_sparse_memory_by_its_size()
    {
        _council.Join("b", 64 * Extent);
        SessionId web = Open(Web, "web");
        Set("web", new Quota(4 * Extent, None, None));
        Assert.Equal(
            RumError.OutOfMemory,
            _council.Say(new Allocate(web, default, 3 * Extent, 2, default, default)).Error
        );
        Assert.Equal(RumError.None, _council.Say(new Allocate(web, default, 2 * Extent, 2, default, default)).Error);
        Assert.Equal(
            RumError.OutOfMemory,
            _council.TryAllocate(web, Extent, out string why, "files", SegmentFlags.Sparse)
        );
        Assert.Contains("tenant web has a quota of 256 MiB, uses 256 MiB and requests 64 MiB more", why);
        Set("web", new Quota(10 * Extent, None, None));
        SegmentId files = _council.Allocate(web, 2 * Extent, "files", SegmentFlags.Sparse).Segment;
        Assert.Equal(RumError.None, _council.Say(new Resize(web, files, 6 * Extent)).Error);
        Assert.Equal(RumError.OutOfMemory, _council.Say(new Resize(web, files, 7 * Extent)).Error);
        Assert.Equal(RumError.None, _council.Say(new ChargeExtents(web, files, 0, 6, Charged: false)).Error);
        Assert.Equal(
            new TenantStatus("web", new Quota(10 * Extent, None, None), new Quota(10 * Extent, 1, 2)),
            Assert.Single(_council.Status.Tenants)
        );
        _council.Machine.Verify();
        Assert.Equal(RumError.None, _council.Say(new Free(web, default, SegmentKey.FromName("files").Value)).Error);
        Assert.Equal(4 * Extent, Assert.Single(_council.Status.Tenants).Used.Bytes);
    }

    [Fact]
    public void Sessions_and_segments_are_counted_as_they_come_and_go()
    {
        Set("web", new Quota(None, 2, 1));
        SessionId first = Open(Web, "web"),
            second = Open(Web, "web");
        Result third = _council.Say(new OpenSession(99, "web", "third", 0) { Owner = Web });
        Assert.Equal(RumError.OutOfMemory, third.Error);
        Assert.StartsWith("tenant web has 2 sessions, and its quota is 2.", third.Message);
        Assert.Equal(RumError.None, _council.TryAllocate(first, 1, out _, "orders"));
        Assert.Equal(RumError.OutOfMemory, _council.TryAllocate(first, 1, out string why));
        Assert.Contains("tenant web has 1 segments, and its quota is 1", why);
        // A program that makes its segment or opens it must still hear that it is there.
        Assert.Equal(RumError.AlreadyExists, _council.TryAllocate(second, 1, out _, "orders"));
        Assert.Equal(RumError.None, _council.Say(new CloseSession(second)).Error);
        Assert.Equal(RumError.None, _council.Say(new OpenSession(99, "web", "third", 0) { Owner = Web }).Error);
        Assert.Equal(RumError.None, _council.Say(new Free(first, default, SegmentKey.FromName("orders").Value)).Error);
        Assert.Equal(RumError.None, _council.TryAllocate(first, 1, out _));
        _council.Machine.Verify();
    }

    [Fact]
    public void Ends_of_its_own_sessions_make_room_and_those_of_others_do_not()
    {
        Set("web", new Quota(4 * Extent, 2, None));
        SessionId crashed = Open(Web, "web"),
            shop = Open(Shop, "shop"),
            now = Open(Web, "web");
        _council.Allocate(crashed, 4 * Extent);
        _council.Allocate(shop, 4 * Extent);
        var allocate = new Allocate(now, default, Extent, 1, default, default);
        var open = new OpenSession(99, "web", "next", 0) { Owner = Web };
        Assert.True(_council.Machine.IsOverQuota(allocate) && _council.Machine.IsOverQuota(open));
        _council.Say(new CloseSession(shop));
        Assert.True(_council.Machine.IsOverQuota(allocate) && _council.Machine.IsOverQuota(open));
        _council.Say(new CloseSession(crashed));
        Assert.False(_council.Machine.IsOverQuota(allocate) || _council.Machine.IsOverQuota(open));
    }

    [Fact]
    public void Only_a_state_with_quotas_says_so_and_it_comes_back_whole()
    {
        SessionId web = Open(Web, "web");
        _council.Allocate(web, Extent, "orders");
        byte[] before = CouncilSnapshot.Encode(_council.Machine);
        Set("web", new Quota(2 * Extent, None, 7));
        byte[] state = CouncilSnapshot.Encode(_council.Machine);
        Assert.NotEqual(before[4], state[4]);
        Assert.True(CouncilSnapshot.TryDecode(state, out CouncilMachine? machine));
        machine.Verify();
        Assert.Equal(state, CouncilSnapshot.Encode(machine));
        _council.Machine = machine;
        Assert.Equal(RumError.OutOfMemory, _council.TryAllocate(web, 2 * Extent, out _));
        Set("web", Quota.Unlimited);
        Assert.Equal(before[4], CouncilSnapshot.Encode(_council.Machine)[4]);
        Assert.Empty(_council.Status.Tenants);
    }

    private void Set(string tenant, Quota limits) =>
        Assert.Equal(RumError.None, _council.Say(new SetQuota(tenant, limits)).Error);

    private SessionId Open(KeyOwner owner, string name) =>
        Assert
            .IsType<SessionResult>(
                _council.Say(new OpenSession((UInt128)(ulong)_council.Log.Count + 1, name, name, 0) { Owner = owner })
            )
            .Session;
}
