using Rum.Core.Wire;
using static Rum.Core.Council.Codec.Access;
using static Rum.Core.Council.Codec.SegmentShapes;
using static Rum.Core.Council.Codec.Shapes;
using static Rum.Core.Council.Codec.SnapshotShapes;

namespace Rum.Core.Council.Codec;

/// <summary>
/// Every command. The log stores these bytes, so a kind's number and fields never change: a new field makes a new kind.
/// </summary>
internal static class CommandRows
{
    // Precedes a tag, which precedes the command that has it.
    private const byte TaggedKind = 90;

    public static MessageTable Table { get; } =
        new([.. Sessions(), .. Segments(), .. Silos(), .. Cluster(), .. Snapshots(), .. Recovery()]);

    public static Shape<Command> AnyCommand =>
        (ref f, it) =>
        {
            byte kind = f.Of(
                it is null ? null
                : it.Tag is null ? Table.RowOf(it).Kind
                : TaggedKind
            );
            if (kind != TaggedKind)
                return MessageTable.TransferFields(ref f, Table[kind], it)!;
            SegmentTag? tag = f.Optional(it?.Tag, Tag);
            Command? command = MessageTable.TransferFields(ref f, Table.TransferKind(ref f, it), it);
            return f.Require(tag is not null && command?.TaggedKey > UInt128.Zero)
                ? command! with
                {
                    Tag = tag,
                }
                : null!;
        };

    /// <summary>What the log keeps of a command.</summary>
    public static Shape<Proposal> Proposal =>
        (ref f, it) => new(f.Of(it?.Request, RequestNumber), f.Of(it?.Command, AnyCommand));

    private static Shape<OpenSession> NewSession =>
        (ref f, it) => new(f.Of(it?.Nonce), f.Of(it?.Tenant), f.Of(it?.ClientName), f.Of(it?.LeaseMs));

    private static Shape<Allocate> Allocation =>
        (ref f, it) =>
            new(
                f.Of(it?.Session),
                f.Of(it?.Key),
                f.Of(it?.Size),
                f.Of(it?.Copies),
                f.Of(it?.Flags),
                f.Of(it?.Silos, Places)
            );

    private static Row[] Sessions() =>
        [
            new Row<OpenSession>(4, Tenant, NewSession) { When = it => !it.Owner.IsTenant, Route = Route.Grain },
            new Row<OpenSession>(19, Tenant, (ref f, it) => f.Of(it, NewSession) with { Owner = f.Of(it?.Owner) })
            {
                When = it => it.Owner.IsTenant,
                Route = Route.Grain,
            },
            new Row<CloseSession>(5, Session, (ref f, it) => new(f.Of(it?.Session)))
            {
                When = it => !it.IsForced,
                Session = it => it.Session,
                Route = Route.Grain,
            },
            new Row<CloseSession>(53, Session, (ref f, it) => new(f.Of(it?.Session)) { IsForced = true })
            {
                When = it => it.IsForced,
                Session = it => it.Session,
            },
            new Row<Expire>(6, Leader, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.RenewalCounter))),
            new Row<RevokeSegment>(52, Leader, (ref f, it) => new(f.Of(it?.Holder), f.Of(it?.Segment))),
        ];

    private static Row[] Segments() =>
        [
            new Row<Allocate>(7, Session, Allocation) { Route = Route.Grain },
            new Row<Open>(8, Session, (ref f, it) =>
                new(f.Of(it?.Session), f.Of(it?.Key), f.UpTo(it?.Mode, OpenMode.WriteElseRead))
            )
            {
                Route = Route.Grain,
            },
            new Row<Close>(9, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Segment)))
            {
                Route = Route.Grain,
            },
            new Row<Resize>(10, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Segment), f.Of(it?.Size)))
            {
                Route = Route.Grain,
            },
            new Row<ChargeExtents>(11, Session, (ref f, it) =>
                new(f.Of(it?.Session), f.Of(it?.Segment), f.Of(it?.FirstExtent), f.Of(it?.Count), f.Of(it?.Charged))
            )
            {
                Route = Route.Grain,
            },
            new Row<Free>(12, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Segment), f.Of(it?.Key)))
            {
                OpenTo = (tenant, it) => it.Session.Value == 0 && KeyOwner.Of(it.Segment.Value) == tenant,
                Route = Route.Grain,
            },
            new Row<BeginClone>(35, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Source), f.Of(it?.Key))),
            new Row<CommitClone>(36, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Segment), f.Of(it?.Key))),
            new Row<BeginDraft>(48, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Key))),
            new Row<PublishDraft>(49, Session, (ref f, it) =>
                new(
                    f.Of(it?.Session),
                    f.Of(it?.Draft),
                    f.Of(it?.Key),
                    new(f.Of(it?.Base.Segment), f.Of(it?.Base.Token))
                )
            )
            {
                Route = Route.Grain,
            },
            new Row<DiscardDraft>(50, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Draft))),
            new Row<OpenToClone>(51, Session, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Key))),
            new Row<SetCopies>(54, Session, (ref f, it) =>
                new(f.Of(it?.Session), f.Of(it?.Copies), f.List(it?.Segments, SegmentNumber))
            )
            {
                OpenTo = (tenant, it) =>
                    it is { Session.Value: 0, Segments.Count: > 0 }
                    && it.Segments.All(segment => KeyOwner.Of(segment.Value) == tenant),
            },
            new Row<SetGrant>(84, Session, (ref f, it) =>
                new(f.Of(it?.Session), f.Of(it?.Name), f.Of(it?.Reader), f.Of(it?.On)) { Owner = f.Of(it?.Owner) }
            )
            {
                OpenTo = (_, it) => it.Session.Value == 0,
            },
            new Row<ImportGrants>(85, Operator, (ref f, it) => new(f.Of(it?.Grants, TenantCodec.Grants))),
        ];

    private static Row[] Silos() =>
        [
            new Row<Join>(1, Silo, (ref f, it) => new(f.Of(it?.Silo, ViewCodec.MemberShape))),
            new Row<Leave>(2, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation))),
            new Row<Dropped>(3, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.UpTo))),
            new Row<Suspect>(13, Operator, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation))),
            new Row<SuspectTogether>(18, Silo, (ref f, it) => new(f.List(it?.Silos, Life))),
            new Row<Resume>(14, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation))),
            new Row<Drain>(15, Operator, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.On))),
            new Row<CaughtUp>(16, Silo, (ref f, it) =>
                new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.Shard), f.Of(it?.Epoch))
            ),
            new Row<CaughtUpTogether>(47, Silo, (ref f, it) =>
                new(f.Of(it?.Silo, Life), f.List(it?.Shards, ShardEpoch))
            ),
            new Row<PermitStop>(27, Operator, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation))),
            new Row<PermitAllStops>(28, Operator, (ref _, _) => new()),
            new Row<ExpireStop>(29, Leader, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.GrantedIn))),
            new Row<HandOver>(55, Silo, (ref f, it) => new(f.Of(it?.Silo, Life))),
            new Row<ReserveSparse>(30, Silo, (ref f, it) =>
                new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.Sequence), f.Of(it?.Used), f.Of(it?.Wanted))
            ),
            new Row<LimitSilo>(43, Operator, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Bytes))),
            new Row<OfferMemory>(44, Silo, (ref f, it) =>
                new(f.Of(it?.Silo, Life), f.Of(it?.Spare), f.Of(it?.IsStuck))
            ),
            new Row<RelieveSilo>(46, Silo, (ref f, it) =>
                new(
                    f.Of(it?.Silo, Life),
                    f.Of(it?.IsBlocked),
                    f.List(it?.Shards, ShardSize),
                    f.List(it?.Sparse, SiloSize)
                )
            ),
            new Row<DeclineRepairs>(56, Silo, (ref f, it) =>
                new(f.Of(it?.Silo, Life), f.Of(it?.Sequence), f.Of(it?.On))
            ),
            new Row<BypassSilo>(57, Operator, (ref f, it) => new(f.Of(it?.Silo))),
        ];

    private static Row[] Cluster() =>
        [
            new Row<Configure>(17, Operator, CopiesRule),
            new Row<Secure>(21, Operator, (ref f, it) => new(f.UpTo(it?.Rule, SecurityRule.Require))),
            new Row<KeepPrivate>(58, Leader, (ref f, it) => new(f.Of(it?.On))),
            new Row<RaiseLevel>(22, Leader, (ref f, it) => new(f.Byte(it?.Level, FeatureLevel.Supported))),
            new Row<OfferSeat>(40, Silo, (ref f, it) => new(f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.Seat))),
            new Row<ChangeCouncil>(41, Leader, (ref f, it) => new(f.Of(it?.Since), f.List(it?.Seats, Number))),
            new Row<LimitCouncil>(42, Operator, (ref f, it) => new(f.Byte(it?.Seats))),
            new Row<SetQuota>(20, Operator, (ref f, it) => new(f.Of(it?.Tenant), f.Of(it?.Limits, Limits))),
            new Row<AdmitTenant>(23, Silo, (ref f, it) => new(f.Of(it?.Name))),
            new Row<BindTenant>(24, Operator, (ref f, it) => new(f.Of(it?.Name), f.Of(it?.Number))),
            new Row<RevokeTenantKeys>(25, Operator, (ref f, it) => new(f.Of(it?.Name), f.Of(it?.Generation))),
            new Row<ImportTenants>(26, Operator, (ref f, it) => new(f.ShortBytes(it?.State))),
            new Row<SetPlane>(31, Operator, (ref f, it) => new(f.Of(it?.Choice, RecordedPlane))),
            new Row<PutMembershipRow>(32, Silo, (ref f, it) =>
                new(f.Of(it?.Row, OrleansRow), f.Of(it?.ReplacedTag), f.Of(it?.TableVersion))
            ),
            new Row<TouchMembershipRow>(33, Silo, (ref f, it) => new(f.Of(it?.Key, OrleansText), f.Of(it?.AliveTicks))),
            new Row<RemoveMembershipRows>(34, Silo, (ref f, it) => new(f.List(it?.Tags, Number))),
        ];

    private static Row[] Snapshots() =>
        [
            new Row<BeginSnapshot>(60, Operator, (ref f, it) => new(f.Of(it?.Name), f.Of(it?.TimeMs))),
            new Row<BeginFullSnapshot>(78, Operator, (ref f, it) => new(f.Of(it?.Name), f.Of(it?.TimeMs))),
            new Row<HoldNamedSegments>(79, Silo, (ref _, _) => new()),
            new Row<CutSnapshot>(61, Silo, (ref f, it) =>
                new(f.Of(it?.Snapshot), f.Of(it?.Cut), f.Of(it?.AsOf), f.Of(it?.ViewDecree), f.Of(it?.HeldUs))
            ),
            new Row<SavedSnapshot>(62, Silo, (ref f, it) =>
                new(f.Of(it?.Snapshot), f.Of(it?.Silo), f.Of(it?.Incarnation), f.Of(it?.Pages), f.Of(it?.Bytes))
            ),
            new Row<FailSnapshot>(63, Silo, (ref f, it) => new(f.Of(it?.Snapshot), f.Of(it?.Reason))),
            new Row<FailSnapshotPart>(80, Silo, (ref f, it) =>
                new(f.Of(it?.Snapshot), f.Of(it?.Silo, Life), f.Of(it?.Reason))
            ),
            new Row<DeleteSnapshot>(64, Operator, (ref f, it) => new(f.Of(it?.Snapshot))),
            new Row<ReportSnapshotDisk>(81, Silo, (ref f, it) => new(f.Of(it?.Silo, Life), f.Of(it?.Disk, Disk))),
            new Row<ReportSnapshotCopies>(82, Silo, (ref f, it) =>
                new(
                    f.Of(it?.Snapshot),
                    f.Of(it?.Silo, Life),
                    f.List(it?.Shards, ShardNumber),
                    f.Of(it?.Damage),
                    f.Of(it?.Bytes)
                )
            ),
            new Row<GiveUpSilo>(83, Operator, (ref f, it) => new(f.Of(it?.Silo, Life))),
            new Row<BeginStop>(76, Silo, (ref f, it) => new(f.Of(it?.Silo, Life), f.Of(it?.Missing, Missing))),
            new Row<ResumeWrites>(77, Leader, (ref f, it) => new(f.Of(it?.Missing, Missing))),
        ];

    private static Row[] Recovery() =>
        [
            new Row<BeginRestore>(65, Operator, (ref f, it) => new(f.Of(it?.GiveUp), f.Of(it?.Before))),
            new Row<OpenRestore>(66, Operator, (ref f, it) =>
                new(f.Of(it?.Session), f.Of(it?.Snapshot), f.Of(it?.TimeMs), f.Of(it?.Replaces))
            ),
            new Row<RestoreSegment>(67, Operator, (ref f, it) => new(f.Of(it?.Segment, Allocation)))
            {
                When = it => !it.Owner.IsTenant && it.Owner != KeyOwner.Operators,
            },
            new Row<RestoreSegment>(59, Operator, (ref f, it) =>
                new(f.Of(it?.Segment, Allocation)) { Owner = KeyOwner.Operators }
            )
            {
                When = it => it.Owner == KeyOwner.Operators,
            },
            new Row<RestoreSegment>(70, Operator, (ref f, it) =>
                new(f.Of(it?.Segment, Allocation)) { Owner = f.Of(it?.Owner) }
            )
            {
                When = it => it.Owner.IsTenant,
            },
            new Row<ReportRestore>(68, Operator, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Percent))),
            new Row<FreeForRestore>(88, Operator, (ref f, it) => new(f.Of(it?.Session), f.Of(it?.Segment))),
            new Row<CommitRestore>(69, Operator, (ref f, it) => new(f.Of(it?.Session))),
            new Row<BeginRecovery>(71, Leader, (ref f, it) => new(f.Of(it?.Rules, Rules))),
            new Row<AbortRecovery>(72, Silo, (ref f, it) => new(f.Of(it?.Job))),
            new Row<ReportRecovery>(73, Silo, (ref f, it) =>
                new(f.Of(it?.Job), f.Of(it?.Silo, Life), f.Byte(it?.Percent, 100), f.Of(it?.TimeMs))
            ),
            new Row<FailRecovery>(74, Silo, (ref f, it) =>
                new(
                    f.Of(it?.Job),
                    f.UpTo(it?.Verdict, RecoveryVerdict.Newer),
                    f.Of(it?.Reason),
                    f.List(it?.Segments, SegmentNumber)
                )
            ),
            new Row<RollBack>(75, Operator, (ref f, it) => new(f.Of(it?.Segment), f.Of(it?.Snapshot))),
        ];
}
