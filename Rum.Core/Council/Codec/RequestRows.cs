using Rum.Core.Wire;
using static Rum.Core.Council.Codec.Access;
using static Rum.Core.Council.Codec.SegmentShapes;
using static Rum.Core.Council.Codec.SessionShapes;
using static Rum.Core.Council.Codec.Shapes;
using static Rum.Core.Council.Codec.SnapshotShapes;
using static Rum.Core.Council.Codec.StatusShapes;

namespace Rum.Core.Council.Codec;

/// <summary>Every request. No kind may be <see cref="RequestCodec.PaxosMark"/>.</summary>
internal static class RequestRows
{
    public static MessageTable Table { get; } =
        new([.. Commands(), .. Sessions(), .. Segments(), .. Silos(), .. Cluster(), .. Snapshots()]);

    private static Shape<CommandRequest> AnyCommand =>
        (ref f, it) => new(f.Of(it?.Id, RequestNumber), f.Check(f.Of(it?.Command, CommandRows.AnyCommand), IsSent));

    private static Shape<GetView> ViewAfter => (ref f, it) => new(f.Of(it?.IfNewerThan), f.Of(it?.Session));

    private static Shape<ListSegments> SegmentPage => (ref f, it) => new(f.Of(it?.After), f.Of(it?.Max));

    private static Shape<ShowSegment> OneSegment => (ref f, it) => new(f.Of(it?.Key), f.Of(it?.Segment));

    /// <summary>The row that authorizes and routes a request, and the message that it describes.</summary>
    public static (Row Row, object Message) Find(CouncilRequest request) =>
        request is CommandRequest { Carried: false, Command: var command }
            ? (CommandRows.Table.RowOf(command), command)
            : (Table.RowOf(request), request);

    private static bool IsSent(Command command) => CommandRows.Table.RowOf(command).Access != Leader;

    private static Row[] Commands() =>
        [
            new Row<CommandRequest>(1, Silo, AnyCommand) { When = it => !it.Carried },
            new Row<CommandRequest>(11, Silo, (ref f, it) => f.Of(it, AnyCommand) with { Carried = true })
            {
                When = it => it.Carried,
            },
        ];

    private static Row[] Sessions() =>
        [
            new Row<Heartbeat>(4, Session, (ref f, it) => new(f.Of(it?.Session)))
            {
                When = it => it.Status is null,
                Session = it => it.Session,
                Route = Route.Grain,
            },
            new Row<Heartbeat>(60, Session, (ref f, it) =>
                new(f.Of(it?.Session)) { Status = f.Of(it?.Status, Program) }
            )
            {
                When = it => it.Status is not null,
                Session = it => it.Session,
                Route = Route.Grain,
            },
            new Row<NoteProgram>(61, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Status, Program)))
            {
                Session = it => it.Session,
                Route = Route.Grain,
            },
            new Row<WatchExit>(74, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Port)))
            {
                Session = it => it.Session,
                Route = Route.Subscription,
            },
            new Row<RenewLeases>(12, Silo, (ref f, it) =>
                new(f.List(it?.Sessions, SessionNumber, SessionClaim.BatchMax))
            ),
            new Row<CountHeartbeats>(70, Silo, (ref f, it) =>
                new(f.List(it?.Sessions, SessionNumber, SessionClaim.BatchMax))
            ),
            new Row<ReviewSessions>(71, Silo, (ref f, it) => new(f.List(it?.Claims, Claim, SessionClaim.BatchMax))),
            new Row<ListSessions>(9, Own, (ref f, it) => new(f.Of(it?.After), f.Of(it?.Max))) { Route = Route.Forward },
            new Row<ListSilent>(17, Own, (ref _, _) => new()),
        ];

    private static Row[] Segments() =>
        [
            List(7, SegmentPage, it => it is { Session.Value: 0, WithTags: false }),
            List(
                29,
                (ref f, it) => f.Of(it, SegmentPage) with { WithTags = true },
                it => it is { Session.Value: 0, WithTags: true }
            ),
            List(
                72,
                (ref f, it) =>
                    f.Of(it, SegmentPage) with
                    {
                        Session = f.Of(it?.Session),
                        WithTags = f.Of(it?.WithTags),
                    },
                it => it.Session.Value != 0
            ),
            Show(8, OneSegment, it => !it.WithTags),
            Show(30, (ref f, it) => f.Of(it, OneSegment) with { WithTags = true }, it => it.WithTags),
            new Row<GetLastWriter>(115, Operator, (ref f, it) => new(f.Of(it?.Segment)))
            {
                OpenTo = (tenant, it) => tenant.MayUse(it.Segment),
            },
            new Row<ListNames>(90, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.After)))
            {
                Session = it => it.Session,
                Route = Route.Forward,
            },
            new Row<WatchName>(83, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Key), f.Of(it?.AtLeast)))
            {
                Session = it => it.Session,
                Route = Route.Subscription,
            },
            new Row<GetNames>(81, Silo, (ref f, it) => new(f.List(it?.Names, Watched))),
        ];

    private static Row[] Silos() =>
        [
            new Row<SiloHeartbeat>(22, Silo, (ref f, it) =>
                new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.ViewDecree)) { Facts = f.Of(it?.Facts, Facts) }
            ),
            new Row<GetDrops>(3, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.After))),
            new Row<Audit>(10, Silo, (ref f, it) => new(f.List(it?.Segments, SegmentNumber))),
            new Row<AuditExtents>(14, Silo, (ref f, it) => new(f.List(it?.Extents, Extent))),
            new Row<NoteSparse>(62, Silo, (ref f, it) => new(f.Of(it?.Silo), f.List(it?.Segments, SegmentSize))),
            new Row<NoteMaps>(82, Silo, (ref f, it) =>
                new(Partitions: f.List(it?.Partitions, Partition), Silo: f.Of(it?.Silo))
            ),
            new Row<GetServedView>(18, Tenant, (ref _, _) => new()) { Route = Route.Silo },
            new Row<GetSiloFacts>(25, Tenant, (ref _, _) => new()) { Route = Route.Silo },
            new Row<GetClock>(171, Operator, (ref _, _) => new()) { Route = Route.Silo },
        ];

    private static Row[] Cluster() =>
        [
            View(2, ViewAfter, it => it is { RevokedUpTo: 0, Changes: false }),
            View(
                16,
                (ref f, it) => f.Of(it, ViewAfter) with { Changes = true },
                it => it is { RevokedUpTo: 0, Changes: true }
            ),
            View(
                73,
                (ref f, it) =>
                    f.Of(it, ViewAfter) with
                    {
                        Changes = f.Of(it?.Changes),
                        RevokedUpTo = f.Of(it?.RevokedUpTo),
                    },
                it => it.RevokedUpTo != 0
            ),
            new Row<Describe>(6, Own, (ref _, _) => new() { WithDetails = false })
            {
                When = it => !it.WithDetails,
                Route = Route.Forward,
            },
            new Row<Describe>(110, Own, (ref _, _) => new()) { When = it => it.WithDetails, Route = Route.Forward },
            new Row<GetUsage>(63, Own, UsageQuery) { Route = Route.Forward },
            new Row<ListTenants>(24, Own, (ref _, _) => new()),
            new Row<GetQuota>(91, Silo, (ref f, it) => new(f.Of(it?.Tenant))),
            new Row<ListGrants>(92, Own, (ref f, it) => new(f.Of(it?.Skip))),
            new Row<GetReaders>(93, Silo, (ref _, _) => new()),
            new Row<ReadMembership>(26, Operator, (ref _, _) => new()),
            new Row<ListGateways>(27, Tenant, (ref _, _) => new()),
        ];

    private static Row[] Snapshots() =>
        [
            new Row<ListSnapshots>(20, Operator, (ref _, _) => new()) { Route = Route.Forward },
            new Row<GetSnapshotDuty>(21, Silo, (ref f, it) => new(f.Of(it?.Snapshot), f.Of(it?.Silo), f.Of(it?.After))),
            new Row<GetRecoveryDuty>(100, Silo, (ref f, it) => new(f.Of(it?.Silo, Life), f.Of(it?.After))),
            new Row<GetSnapshotExtras>(101, Silo, (ref f, it) => new(f.Of(it?.Snapshot))),
            new Row<GetRetention>(102, Operator, (ref _, _) => new()),
            new Row<ReadSnapshotFile>(103, Operator, FileRange) { Route = Route.Silo },
            new Row<GetWritePause>(104, Silo, (ref f, it) => new(f.Of(it?.Known), f.Of(it?.After))),
            new Row<GetUpkeep>(105, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.After))),
        ];

    private static Row<GetView> View(byte kind, Shape<GetView> fields, Func<GetView, bool> when) =>
        new(kind, Session, fields)
        {
            When = when,
            Session = it => it.Session,
            OpenTo = (_, it) => it.Session.Value == 0,
            Route = Route.Forward,
        };

    private static Row<ListSegments> List(byte kind, Shape<ListSegments> fields, Func<ListSegments, bool> when) =>
        new(kind, Own, fields) { When = when, Route = Route.Forward };

    private static Row<ShowSegment> Show(byte kind, Shape<ShowSegment> fields, Func<ShowSegment, bool> when) =>
        new(kind, Own, fields) { When = when, Route = Route.Forward };
}
