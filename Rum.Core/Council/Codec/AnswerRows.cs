using Rum.Core.Wire;
using static Rum.Core.Council.Codec.SegmentShapes;
using static Rum.Core.Council.Codec.SessionShapes;
using static Rum.Core.Council.Codec.Shapes;
using static Rum.Core.Council.Codec.SnapshotShapes;
using static Rum.Core.Council.Codec.StatusShapes;

namespace Rum.Core.Council.Codec;

/// <summary>
/// Every answer, and every result of a command. The fields of the base type come first, and are set after a row has
/// read its own. Checkpoints store results, so those rows never change.
/// </summary>
internal static class AnswerRows
{
    public static MessageTable Table { get; } = new([.. Cluster(), .. Sessions(), .. Segments(), .. Snapshots()]);

    public static MessageTable Results { get; } =
        new(
            new Row<Result>(1, (ref _, _) => new(0, "", 0)),
            new Row<SessionResult>(2, (ref f, it) => new(0, "", 0, f.Of(it?.Session), f.Of(it?.LeaseMs))),
            new Row<JoinResult>(3, (ref f, it) => new(0, "", 0, f.Of(it?.Silo))),
            new Row<SegmentResult>(4, (ref f, it) =>
                new(
                    0,
                    "",
                    0,
                    f.Of(it?.Segment),
                    f.Of(it?.Key),
                    f.Of(it?.Size),
                    f.Of(it?.Token),
                    f.Of(it?.FirstShard),
                    f.Of(it?.Flags)
                )
            ),
            new Row<TenantsImported>(5, (ref f, it) => new(0, "", 0, f.Map(it?.Numbers, TenantNumber, TenantNumber)))
        );

    public static Shape<CouncilAnswer> AnyAnswer =>
        (ref f, it) =>
        {
            Row? row = Table.TransferKind(ref f, it);
            (RumError error, string message) = (f.Of(it?.Error), f.Of(it?.Message));
            (ulong decree, ulong view) = (f.Of(it?.Decree), f.Of(it?.ViewDecree));
            return MessageTable.TransferFields(ref f, row, it) is { } answer && f.IsReading
                ? answer with
                {
                    Error = error,
                    Message = message,
                    Decree = decree,
                    ViewDecree = view,
                }
                : it!;
        };

    public static Shape<Result> AnyResult =>
        (ref f, it) =>
        {
            Row? row = Results.TransferKind(ref f, it);
            (RumError error, string message, ulong decree) = (f.Of(it?.Error), f.Of(it?.Message), f.Of(it?.Decree));
            return MessageTable.TransferFields(ref f, row, it) is { } result && f.IsReading
                ? result with
                {
                    Error = error,
                    Message = message,
                    Decree = decree,
                }
                : it!;
        };

    private static Row[] Cluster() =>
        [
            new Row<CouncilAnswer>(1, (ref _, _) => new(0, "", 0, 0)),
            new Row<CommandAnswer>(2, (ref f, it) => new(0, "", 0, 0, f.Of(it?.Result, AnyResult))),
            new Row<ViewAnswer>(3, ViewOrChange),
            new Row<DropsAnswer>(4, (ref f, it) => new(0, "", 0, 0, f.List(it?.Drops, PendingDrop), f.Of(it?.More))),
            new Row<SiloHeartbeatAnswer>(23, SiloDuties) { When = it => it.News.ReadersDecree is null },
            new Row<SiloHeartbeatAnswer>(28, (ref f, it) =>
            {
                (ulong readers, SiloHeartbeatAnswer beat) = (f.Of(it?.News.ReadersDecree), f.Of(it, SiloDuties));
                return beat with { News = beat.News with { ReadersDecree = readers } };
            }),
            new Row<StatusAnswer>(6, (ref f, it) => new(0, "", 0, 0, f.Of(it?.Status, Status)))
            {
                When = it => ReferenceEquals(it.Status.Details, ClusterDetails.None),
            },
            new Row<StatusAnswer>(22, (ref f, it) => new(0, "", 0, 0, f.Of(it?.Status, DetailedStatus))),
            new Row<UsageAnswer>(12, (ref f, it) => new(0, 0, f.Bytes(it?.Json))),
            new Row<TenantsAnswer>(24, (ref f, it) =>
                new(0, "", 0, 0, f.Of(it?.ChangedIn), f.Of(it?.Tenants, TenantCodec.Entries))
            ),
            new Row<QuotaAnswer>(91, (ref f, it) => new(0, 0, f.Of(it?.Limits, Limits), f.Of(it?.Used, Limits))),
            new Row<GrantsAnswer>(92, (ref f, it) => new(0, 0, f.Of(it?.Grants, TenantCodec.Grants), f.Of(it?.More))),
            new Row<ReadersAnswer>(93, (ref f, it) =>
                new(0, 0, f.Of(it?.ChangedIn), f.List(it?.Reads, (ref f, it) => new(f.Of(it.Reader), f.Of(it.Segment))))
            ),
            new Row<SiloFactsAnswer>(25, (ref f, it) => new(0, "", 0, 0, f.Of(it?.Facts, Facts))),
            new Row<MembershipAnswer>(26, (ref f, it) => new(0, 0, f.Of(it?.Version), f.List(it?.Rows, OrleansRow))),
            new Row<GatewaysAnswer>(27, (ref f, it) => new(0, 0, f.List(it?.Gateways, OrleansText))),
            new Row<ClockAnswer>(171, (ref f, it) => new(f.Of(it?.Reading, Clock))),
        ];

    private static Row[] Sessions() =>
        [
            new Row<SessionsAnswer>(9, (ref f, it) =>
                new(0, "", 0, 0, f.List(it?.Sessions, SessionLine), f.Of(it?.More))
            ),
            new Row<LeasesAnswer>(10, (ref f, it) => new(0, "", 0, 0, f.List(it?.Counters, Number))),
            new Row<SilentAnswer>(11, (ref f, it) =>
                new(0, "", 0, 0, GraceMs: f.Of(it?.GraceMs), Sessions: f.List(it?.Sessions, Unresponsive))
            ),
            new Row<StandingsAnswer>(70, (ref f, it) =>
                new(0, 0, f.Of(it?.GrainsHost), f.List(it?.Standings, Standing))
            ),
            new Row<RevokedAnswer>(71, (ref f, it) => new(0, 0, f.List(it?.Segments, SegmentNumber))),
        ];

    private static Row[] Segments() =>
        [
            new Row<SegmentsAnswer>(7, SegmentPage),
            new Row<SegmentAnswer>(8, (ref f, it) => new(0, "", 0, 0, f.Optional(it?.Details, SegmentDetail))),
            new Row<NamesAnswer>(80, (ref f, it) => new(0, 0, f.Of(it?.ChangedIn), f.List(it?.States, NameStatus))),
            new Row<LastWriterAnswer>(115, (ref f, it) =>
                new(0, 0, new(f.Of(it?.Writer.Token), f.Of(it?.Writer.MayHaveLostWrites)))
            ),
        ];

    private static Row[] Snapshots() =>
        [
            new Row<SnapshotsAnswer>(20, (ref f, it) => new(0, "", 0, 0, f.List(it?.Snapshots, Snapshot))),
            new Row<SnapshotDutyAnswer>(21, SnapshotDuty),
            new Row<RecoveryDutyAnswer>(100, RecoveryDuty),
            new Row<SnapshotExtrasAnswer>(101, Extras),
            new Row<RetentionAnswer>(102, (ref f, it) =>
                new(0, 0, f.List(it?.Kept, Number), f.List(it?.LastCopies, Number))
            ),
            new Row<SnapshotBytesAnswer>(103, (ref f, it) =>
                new(f.Of(it?.Path), f.Of(it?.FileLength), f.Bytes(it?.Bytes))
            ),
            new Row<WritePauseAnswer>(104, (ref f, it) =>
                new(
                    0,
                    0,
                    f.Of(it?.ChangedIn),
                    f.Of(it?.IsTotal),
                    f.Of(it?.NeededSnapshot),
                    f.List(it?.Segments, Number)
                )
            ),
            new Row<UpkeepAnswer>(105, Upkeep),
        ];
}
