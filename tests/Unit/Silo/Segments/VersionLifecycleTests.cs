using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using static Rum.Tests.Unit.Core.VersionBench;

namespace Rum.Tests.Unit.Core;

/// <summary>What the council allows, charges and saves of versions.</summary>
public sealed class VersionLifecycleTests
{
    private const long Extent = CouncilBench.Extent;

    private readonly CouncilBench _council = new();
    private readonly SiloId _silo;
    private readonly SessionId _writer;

    public VersionLifecycleTests()
    {
        _silo = _council.Join("a", 5 * Extent);
        _council.Say(new RaiseLevel(FeatureLevel.V04));
        _writer = _council.SessionOf("web");
    }

    [Fact]
    public void It_is_refused_below_level_three_and_no_allocation_can_set_its_flags()
    {
        var old = new CouncilBench();
        old.Join("a", Extent);
        old.Say(new RaiseLevel(FeatureLevel.V03));
        SessionId session = old.Session();
        old.Must(new OpenRestore(session, "backup", 1000, false));
        Command[] commands =
        [
            new BeginDraft(session, 1),
            new PublishDraft(session, old.Allocate(session, 1).Segment, 1, default),
            new RestoreSegment(new Allocate(session, 1, 1, 1, VersionFlags.Published, default)),
        ];
        Assert.All(commands, it => Assert.Contains("needs RUM 0.4 on every silo", old.Say(it).Message));
        Assert.Equal(RumError.InvalidArgument, _council.TryAllocate(_writer, 1, out _, "x", VersionFlags.Published));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_two_clones_of_an_ordinary_segment_the_first_to_be_published_wins(bool isWrittenMeanwhile)
    {
        _council.Say(new RaiseLevel(FeatureLevel.V05));
        SessionId other = _council.SessionOf("web");
        _council.Must(new Close(_writer, _council.Allocate(_writer, 1, "x").Segment));
        PublishDraft first = Clone(_writer),
            second = Clone(other);
        if (isWrittenMeanwhile)
            _council.Must(new Close(other, ((SegmentResult)_council.Open(other, "x", OpenMode.Write)).Segment));
        _council.Reload();

        Assert.Equal(isWrittenMeanwhile ? RumError.SegmentChanged : RumError.None, _council.Say(first).Error);
        Assert.Equal(RumError.SegmentChanged, _council.Say(second).Error);

        PublishDraft Clone(SessionId session)
        {
            var source = (SegmentResult)_council.Must(new OpenToClone(session, KeyOf("x")));
            Assert.Equal(RumError.Pending, _council.Say(new BeginDraft(session, KeyOf("x"))).Error);
            _council.Must(new Close(session, source.Segment));
            return new(session, _council.Allocate(session, 1).Segment, KeyOf("x"), new(source.Segment, source.Token));
        }
    }

    [Fact]
    public void A_repeated_publication_changes_nothing_whatever_has_happened_since()
    {
        PublishDraft publish = _council.Draft(_writer, "x");
        var id = new RequestId(_writer, 1, 1);
        Result first = _council.Say(id, publish);
        _council.Must(publish);
        _council.Must(new DiscardDraft(_writer, publish.Draft));
        Assert.Equal(publish.Draft, Assert.Single(_council.Segments()).Id);

        SegmentId next = _council.Publish(_writer, "x");
        _council.Reload();
        Assert.Equal(first, _council.Say(id, publish));
        Assert.Equal(RumError.NotFound, _council.Say(publish).Error);
        Assert.Equal(next, Assert.Single(_council.Segments()).Id);
    }

    [Fact]
    public void A_superseded_version_counts_against_the_quota_until_all_its_readers_have_gone()
    {
        SessionId[] readers = [_council.SessionOf("web"), _council.SessionOf("web")];
        _council.Must(new SetQuota("web", new Quota(2 * Extent, Quota.None, Quota.None)));
        SegmentId first = _council.Publish(_writer, "x", Extent);
        Array.ForEach(readers, it => _council.Open(it, "x", OpenMode.Read));
        _council.Publish(_writer, "x", Extent);
        var third = new Allocate(_writer, 0, Extent, 1, 0, default);
        Assert.Equal(RumError.SegmentBusy, _council.Say(new Free(default, first, 0)).Error);

        _council.Must(new Close(readers[0], first));
        Assert.Contains("tenant web has a quota", _council.Say(third).Message);
        _council.Must(new Expire(readers[1], 0));
        _council.Must(third);
    }

    [Fact]
    public void Tenants_neither_see_nor_replace_the_versions_of_others()
    {
        SessionId shop = _council.SessionOf("shop"),
            plain = _council.Session();
        PublishDraft draft = _council.Draft(_writer, "x");
        Assert.Equal(RumError.NotFound, _council.Say(draft with { Session = shop }).Error);
        Assert.Equal(RumError.NotFound, _council.Say(new DiscardDraft(shop, draft.Draft)).Error);
        _council.Must(draft);
        Assert.Equal(RumError.NotFound, _council.Say(draft with { Session = shop }).Error);
        Assert.Equal(RumError.ReadOnly, _council.Say(new BeginClone(shop, draft.Draft, 0)).Error);
        Assert.Equal(RumError.Forbidden, _council.Say(new BeginDraft(plain, draft.Key)).Error);
        SegmentId[] own = [draft.Draft, _council.Publish(shop, "x"), _council.Publish(plain, "shared")];
        Assert.Equal(RumError.Forbidden, _council.Say(new BeginDraft(shop, KeyOf("shared"))).Error);
        Assert.Equal(
            own,
            new[] { _writer, shop, plain }.Select(it => Assert.Single(_council.Segments(new ListNames(it, 0))).Id)
        );

        CouncilRequest[] requests = [new ListNames(_writer, 0), new CommandRequest(default, draft)];
        Assert.All(requests, it => Assert.Null(Rights.Objection(KeyOwner.Of(_writer.Value), it)));
        Assert.All(requests, it => Assert.NotNull(Rights.Objection(KeyOwner.Of(shop.Value), it)));
    }

    [Fact]
    public void A_snapshot_has_only_the_current_version_and_a_publication_voids_its_point()
    {
        _council.Publish(_writer, "x");
        _council.Open(_writer, "x", OpenMode.Read);
        _council.Snapshot();
        SegmentId current = _council.Publish(_writer, "x");
        PublishDraft draft = _council.Draft(_writer, "x");
        ulong id = _council.Snapshot();
        var duty = (SnapshotDutyAnswer)_council.Machine.Query(new GetSnapshotDuty(id, _silo, default));
        SnapshotSegment saved = Assert.Single(duty.Segments);
        Assert.Equal((current, "published"), (saved.Id, VersionFlags.TextOf(saved.Flags)));

        _council.Must(new BeginSnapshot("next", 1));
        ulong point = _council.Machine.Decree;
        _council.Must(draft);
        Assert.Equal(
            RumError.StaleView,
            _council.Say(new CutSnapshot(id + 1, 9, point, _council.Machine.ViewDecree, 0)).Error
        );
    }

    [Fact]
    public void A_draft_that_is_lost_or_about_to_be_does_not_replace_a_good_version()
    {
        SiloId other = _council.Join("b", Extent);
        SegmentId good = _council.Publish(_writer, "x", silo: _silo);
        PublishDraft draft = _council.Draft(_writer, "x", silo: other);
        Assert.False(_council.Machine.Pause.Delays(draft));
        _council.Must(new BeginStop(new SiloLife(other, _council.Life(other)), MissingSilos.None));
        Assert.True(_council.Machine.Pause.Delays(draft));
        _council.Join("b", Extent);
        Assert.Equal(RumError.ShardLost, _council.Say(draft).Error);
        Assert.Equal(good, Assert.Single(_council.Segments(new ListNames(_writer, 0))).Id);
    }
}
