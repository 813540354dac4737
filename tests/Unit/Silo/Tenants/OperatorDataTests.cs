using Rum.Core;
using Rum.Core.Council;

namespace Rum.Tests.Unit.Core;

/// <summary>What operators create is theirs, and what has no owner stays so.</summary>
public sealed class OperatorDataTests
{
    private static readonly KeyOwner Shop = KeyOwner.OfTenant("shop"u8);
    private static readonly UInt128 Payroll = VersionBench.KeyOf("payroll");
    private readonly CouncilBench _council = new();
    private readonly SessionId _operator,
        _shop;

    public OperatorDataTests()
    {
        _council.Join("a", 16 * CouncilBench.Extent);
        Done(new RaiseLevel(FeatureLevel.V05));
        Done(new AdmitTenant("shop"));
        _operator = _council.Session();
        _shop = _council.SessionOf("shop");
    }

    [Fact]
    public void A_tenant_neither_finds_nor_uses_it_and_has_its_own_of_that_name()
    {
        Done(new KeepPrivate(true));
        _council.Reload();
        SegmentId named = _council.Allocate(_operator, 1, "payroll").Segment,
            anonymous = _council.Allocate(_operator, 1).Segment,
            clone = Made(new BeginClone(_operator, named, default));
        Assert.All([named, anonymous, clone], static it => Assert.False(Shop.MayUse(it)));
        Assert.Equal(RumError.NotFound, _council.Open(_shop, "payroll", OpenMode.Read).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new Free(_shop, default, Payroll)).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new Free(_shop, named, default)).Error);

        SegmentId own = _council.Allocate(_shop, 1, "payroll").Segment;
        _council.Reload();
        Assert.Equal((named, own), (Opened(_operator), Opened(_shop)));
    }

    [Fact]
    public void What_was_created_before_or_after_stays_without_an_owner()
    {
        SegmentId before = _council.Allocate(_operator, 1, "payroll").Segment;
        Done(new KeepPrivate(true));
        SegmentId between = _council.Allocate(_operator, 1).Segment;
        Done(new KeepPrivate(false));
        SegmentId after = _council.Allocate(_operator, 1).Segment;
        _council.Reload();

        Assert.Equal([true, false, true], new[] { before, between, after }.Select(Shop.MayUse));
        Assert.Equal(before, Opened(_shop));
        Done(new Free(_operator, between, default));
        var drops = Assert.IsType<DropsAnswer>(_council.Machine.Query(new Audit([before, between, after])));
        Assert.Equal([between], drops.Drops.Select(static it => it.Segment));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_restore_keeps_the_owner_whatever_new_segments_get(bool wasPrivate)
    {
        Done(new KeepPrivate(!wasPrivate));
        _council.Allocate(_operator, 1, "payroll");
        SessionId restorer = _council.Session();
        Done(new OpenRestore(restorer, "s", 5, Replaces: true));
        var allocate = new Allocate(restorer, Payroll, 1, 1, default, default);
        SegmentId restored = Made(new RestoreSegment(allocate) { Owner = wasPrivate ? KeyOwner.Operators : default });
        Done(new CommitRestore(restorer));
        _council.Reload();

        Assert.Equal((restored, !wasPrivate), (Opened(restorer), Shop.MayUse(restored)));
        Assert.Equal(1, _council.Status.Segments);
    }

    private void Done(Command command) => Assert.Equal("", _council.Say(command).Message);

    private SegmentId Made(Command command) => Assert.IsType<SegmentResult>(_council.Say(command)).Segment;

    private SegmentId Opened(SessionId session) => Made(new Open(session, Payroll, OpenMode.Read));
}
