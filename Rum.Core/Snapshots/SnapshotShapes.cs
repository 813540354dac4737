using Rum.Core.Wire;
using static Rum.Core.Council.Codec.SegmentShapes;
using static Rum.Core.Council.Codec.Shapes;

namespace Rum.Core.Council.Codec;

/// <summary>The layouts of snapshots, their upkeep, and recovery from them.</summary>
internal static class SnapshotShapes
{
    public static Shape<SnapshotInfo> Snapshot =>
        (ref f, it) =>
            new(
                f.Of(it?.Id),
                f.Of(it?.Name),
                f.Of(it?.TimeMs),
                f.UpTo(it?.State, SnapshotState.Failed),
                f.Of(it?.Reason),
                f.Of(it?.Cut),
                f.Of(it?.Segments),
                f.Of(it?.SegmentBytes),
                f.Of(it?.LostShards),
                Parts: []
            )
            {
                HeldUs = f.Of(it?.HeldUs),
                Parts = f.List(it?.Parts, Part),
            };

    public static Shape<SnapshotSegment> SavedSegment =>
        (ref f, it) =>
            new(f.Of(it.Id), f.Of(it.Key), f.Of(it.Size), f.Of(it.Flags), f.Of(it.Copies), f.Of(it.FirstShard));

    public static Shape<SnapshotDisk> Disk => (ref f, it) => new(f.Of(it?.Problem), f.Of(it?.HasSchedule));

    public static Shape<MissingSilos> Missing =>
        (ref f, it) => new(f.List(it?.Unresponsive, SiloNumber), f.List(it?.NotVoting, SiloNumber));

    public static Shape<RecoveryRules> Rules =>
        (ref f, it) =>
            new(
                f.Of(it?.Automatic),
                f.List(it?.Away, SiloNumber),
                f.List(it?.Sparse, (ref f, it) => (f.Of(it.Silo), f.Of(it.Bytes)))
            );

    public static Shape<RecoveredSegment> Recovered =>
        (ref f, it) =>
            new(
                f.Of(it?.Number),
                f.Of(it?.Id),
                f.Of(it?.Key),
                f.Of(it?.Snapshot, Label),
                f.Of(it?.RecoveredMs),
                f.Of(it?.NextSnapshot)
            );

    public static Shape<ReadSnapshotFile> FileRange =>
        (ref f, it) =>
            f.Check(
                new ReadSnapshotFile(f.Of(it?.Pin), f.Of(it?.File), f.Of(it?.Offset), f.Of(it?.Length)),
                static read => read is { Offset: >= 0, Length: >= 0 and <= ReadSnapshotFile.LengthMax }
            );

    public static Shape<SnapshotDutyAnswer> SnapshotDuty =>
        (ref f, it) =>
        {
            var duty = new SnapshotDutyAnswer(
                0,
                "",
                0,
                0,
                f.List(it?.Segments, SavedSegment),
                f.Of(it?.More),
                f.List(it?.Shards, ShardNumber),
                f.List(it?.Lost, ShardNumber)
            );
            return f.HasTail(HasTags(duty.Segments))
                ? duty with
                {
                    Segments = f.Extend(duty.Segments, SavedTag),
                }
                : duty;
        };

    public static Shape<SnapshotExtrasAnswer> Extras =>
        (ref f, it) =>
            new(0, 0, f.List(it?.Unsaved, SegmentNumber), f.Bytes(it?.Tenants))
            {
                IsFull = f.HasTail(it is { IsFull: true } or { SameSegmentsSince: not 0 }) && f.Of(it?.IsFull),
                SameSegmentsSince = f.HasTail(it?.SameSegmentsSince != 0) ? f.Of(it?.SameSegmentsSince) : 0,
            };

    public static Shape<UpkeepAnswer> Upkeep =>
        (ref f, it) =>
            new(
                0,
                0,
                f.Of(it?.InUse),
                f.Optional(it?.Disk, Disk),
                f.List(it?.Holdings, Held),
                f.Of(it?.More),
                f.List(it?.Repair, Source),
                f.Of(it?.IsUrgent)
            );

    public static Shape<RecoveryDutyAnswer> RecoveryDuty =>
        (ref f, it) =>
        {
            var duty = new RecoveryDutyAnswer(
                0,
                0,
                f.Of(it?.Job),
                f.List(it?.Shards, Loaded),
                f.List(it?.Sources, Source),
                [],
                false
            );
            IReadOnlyList<DutySegment> segments = f.Extend(f.List(it?.Segments, DutyHead), DutyBody);
            bool more = f.Of(it?.More);
            if (f.HasTail(segments.Any(static it => it.SavedId != it.Segment.Id && !IsPublished(it))))
                segments = f.Extend(segments, (ref f, it) => it! with { SavedId = f.Of(it.SavedId) });
            return duty with { Segments = segments, More = more };
        };

    private static Shape<SnapshotSegment> SavedTag => (ref f, it) => it with { Tag = f.Of(it.Tag, TagOrNone) };

    private static Shape<SnapshotPart> Part =>
        (ref f, it) =>
            new(f.Of(it?.Silo), f.Of(it?.Name), f.Of(it?.Shards), f.Of(it?.Saved), f.Of(it?.Pages), f.Of(it?.Bytes));

    private static Shape<SnapshotLabel> Label => (ref f, it) => new(f.Of(it.Id), f.Of(it.Name), f.Of(it.TimeMs));

    private static Shape<Holding> Held =>
        (ref f, it) => new(f.Of(it?.Snapshot), f.List(it?.Shards, ShardNumber), f.List(it?.Bad, ShardNumber));

    private static Shape<DutySource> Source =>
        (ref f, it) => new(f.Of(it.Snapshot), f.Of(it.Shard), f.Of(it.Silos, Places));

    private static Shape<DutyShard> Loaded => (ref f, it) => new(f.Of(it.Shard), f.Of(it.Epoch), f.Of(it.Shared));

    private static Shape<(long First, long End)> Run => (ref f, it) => (f.Of((uint)it.First), f.Of((uint)it.End));

    private static Shape<DutySegment> DutyHead => (ref f, it) => new(f.Of(it?.Segment, SavedSegment), 0, 0, [], []);

    private static Shape<DutySegment> DutyBody =>
        (ref f, it) =>
            new(it!.Segment, f.Of(it.Token), f.Of(it.Snapshot), f.List(it.Load, Run), f.List(it.Compare, Run))
            {
                SavedId = IsPublished(it) ? f.Of(it.SavedId) : it.SavedId,
            };

    private static Shape<LostSegment> Lost =>
        (ref f, it) =>
            new(
                f.Of(it?.Id),
                f.Of(it?.Key),
                f.UpTo(it?.State, LossState.Recovering),
                f.Of(it?.Snapshot, Label),
                f.Of(it?.Detail)
            );

    public static Shape<RecoveryStatus> Losses =>
        (ref f, it) =>
            new(
                f.Byte(it?.Percent + 1, max: 101) - 1,
                f.Repeat(RecoveryStatus.States, it?.Counts, (ref f, it) => f.Of(it)),
                f.List(it?.Lost, Lost),
                f.List(it?.Recovered, Recovered),
                f.Of(it?.Fallback, Label)
            )
            {
                SnapshotProblems = f.List(it?.SnapshotProblems, AnyText),
            };

    public static bool HasTags(IEnumerable<SnapshotSegment> segments) => segments.Any(static it => it.Tag is not null);

    /// <summary>The tags of segments that were written or read before.</summary>
    public static Shape<IReadOnlyList<SnapshotSegment>> TagsOf(IReadOnlyList<SnapshotSegment> segments) =>
        (ref f, _) => f.Extend(segments, SavedTag);

    private static bool IsPublished(DutySegment duty) => (duty.Segment.Flags & VersionFlags.Published) != 0;
}
