using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.Control;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>What the council stores of a segment's name, and whom it tells. All of it passes the codecs.</summary>
public sealed class SegmentTagTests
{
    private const long NowMs = 1_000_000;

    private static readonly SegmentTag Users = new("users", SegmentKind.Dictionary);
    private static readonly UInt128 Key = SegmentKey.FromName("users").Value;
    private readonly CouncilBench _council = new();
    private readonly byte[] _buffer = new byte[1 << 17];
    private readonly SessionId _session;

    public SegmentTagTests()
    {
        _council.Join("a", 5 * CouncilBench.Extent);
        _council.Say(new RaiseLevel(FeatureLevel.V02));
        _session = _council.Session();
    }

    private SegmentTag?[] Tags =>
        [
            .. Ask<SegmentsAnswer>(new ListSegments(default, 256) { WithTags = true })
                .Segments.Select(static it => it.Tag),
        ];

    [Fact]
    public void An_old_segment_gets_its_name_when_it_is_opened_after_the_upgrade()
    {
        Assert.Equal(RumError.None, Create(Key, Users).Error);
        Assert.Null(_council.Log[^1].Command.Tag);
        Upgrade();
        Assert.Equal([null], Tags);
        foreach (SegmentKind kind in (SegmentKind[])[SegmentKind.Segment, Users.Kind, SegmentKind.Disk])
            Say(new Open(_session, Key, OpenMode.Read) { Tag = new("users", kind, CreatedMs: 7) });
        Assert.Equal([Users], Tags);
    }

    [Fact]
    public void A_name_that_does_not_match_its_key_changes_nothing()
    {
        Upgrade();
        string tooLong = new('x', SegmentTag.NameBytesMax + 1);
        Assert.Equal(RumError.InvalidArgument, Create(Key + 1, Users).Error);
        Assert.Equal(RumError.InvalidArgument, Create(Key, Users with { Kind = SegmentKind.FileStore }).Error);
        Assert.Equal(RumError.InvalidArgument, Create(SegmentKey.FromName(tooLong).Value, new(tooLong, default)).Error);
        Create(Key + 1, null);
        Assert.Equal(RumError.InvalidArgument, Say(new Open(_session, Key + 1, OpenMode.Read) { Tag = Users }).Error);
        Assert.Equal([SegmentTag.Unknown with { CreatedMs = NowMs }], Tags);
    }

    [Theory, InlineData(1), InlineData(2)]
    public void Any_name_creates_a_segment_and_prints_safely(int seed)
    {
        Upgrade();
        var random = new Random(seed);
        for (int i = 0; i < 100; i++)
        {
            string name =
                i + new string(random.GetItems<char>("a/'<\e\n\u009b\u202e\u00e9\ud83d\ude00", random.Next(200)));
            var kind = (SegmentKind)random.Next(5);
            Assert.Equal(RumError.None, Create(SegmentTag.KeyOf(name, kind), SegmentTag.Of(name, kind)).Error);
            byte[] bytes = Encoding.UTF8.GetBytes(name);
            Assert.Equal(new(bytes.Length > 255 ? "" : Encoding.UTF8.GetString(bytes), kind, NowMs), Tags[i]);
            Assert.DoesNotMatch("[\\p{Cc}\u202e]", Tags[i]!.Title ?? "");
        }
    }

    [Theory, InlineData("web"), InlineData("")]
    public void A_tenant_learns_no_name_by_guessing_a_number(string owner)
    {
        Upgrade();
        SessionId creator = owner.Length == 0 ? _session : SessionOf(owner),
            other = SessionOf("shop");
        SegmentId id = Assert.IsType<SegmentResult>(Create(Key, Users, creator)).Segment;
        foreach (
            Command probe in (Command[])[new Resize(other, id, 1), new BeginClone(other, id, 0), new Free(other, id, 0)]
        )
            Assert.DoesNotMatch("users|client", _council.Machine.Objection(probe)?.Message + Say(probe).Message);
        var show = new ShowSegment(0, id) { WithTags = true };
        Assert.Null(ShowTo(other)?.Tag);
        SegmentInfo own = ShowTo(creator)!;
        Assert.Equal(("users", owner), (own.Tag!.Name, own.Tenant));
        Assert.StartsWith("dictionary 'users' is open", _council.Machine.Objection(new Free(default, id, 0))!.Message);

        SegmentInfo? ShowTo(SessionId asker) =>
            ((SegmentAnswer)_council.Machine.Query(Rights.As(KeyOwner.Of(asker.Value), show))).Details?.Info;
    }

    [Fact]
    public void A_snapshot_has_the_name_of_a_segment_that_is_deleted_while_it_is_saved()
    {
        Upgrade();
        Create(Key, Users);
        Say(new BeginSnapshot("", 1));
        Say(new CutSnapshot(1, 1, _council.Machine.Decree, _council.Machine.ViewDecree, 0));
        Say(new Free(_session, default, Key));
        Assert.Empty(Tags);
        SnapshotDutyAnswer duty = Ask<SnapshotDutyAnswer>(new GetSnapshotDuty(1, new SiloId(1), default));
        Assert.Equal(Users with { CreatedMs = NowMs }, Assert.Single(duty.Segments).Tag);
    }

    private void Upgrade() => _council.Say(new RaiseLevel(FeatureLevel.V03));

    private Result Create(UInt128 key, SegmentTag? tag, SessionId? session = null) =>
        Say(new Allocate(session ?? _session, key, 1, 1, default, default) { Tag = tag });

    private SessionId SessionOf(string tenant)
    {
        KeyOwner owner = KeyOwner.OfTenant(Encoding.UTF8.GetBytes(tenant));
        Say(new AdmitTenant(tenant));
        return Assert.IsType<SessionResult>(Say(new OpenSession(owner.Value, tenant, "", 0) { Owner = owner })).Session;
    }

    private Result Say(Command command)
    {
        var received = (CommandRequest)Send(new CommandRequest(default, command));
        Result result = _council.Say(_council.Machine.Stamp(received.Command, NowMs));
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out CouncilMachine? machine));
        _council.Machine = machine;
        return result;
    }

    private T Ask<T>(CouncilRequest request)
    {
        int length = AnswerCodec.Encode(_buffer, _council.Machine.Query(Send(request)));
        Assert.True(AnswerCodec.TryDecode(_buffer.AsSpan(0, length), out CouncilAnswer? answer));
        return Assert.IsType<T>(answer);
    }

    private CouncilRequest Send(CouncilRequest request)
    {
        int length = RequestCodec.Encode(_buffer, request);
        Assert.True(RequestCodec.TryDecode(_buffer.AsSpan(0, length), out CouncilRequest? received));
        return received;
    }
}
