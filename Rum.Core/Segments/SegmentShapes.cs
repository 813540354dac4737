using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>The layouts of segments and their names.</summary>
internal static class SegmentShapes
{
    public static Shape<SegmentId> SegmentNumber => (ref f, it) => f.Of(it);

    public static Shape<ExtentId> Extent => (ref f, it) => new(f.Of(it.Segment), f.Of(it.Extent));

    public static Shape<(SegmentId Segment, long Bytes)> SegmentSize =>
        (ref f, it) => (f.Of(it.Segment), f.Count(it.Bytes));

    public static Shape<SegmentTag> Tag =>
        (ref f, it) =>
            f.Check(
                new SegmentTag(f.Of(it?.Name), f.UpTo(it?.Kind, SegmentKind.Map), f.Of(it?.CreatedMs)),
                static tag => tag.CreatedMs >= 0 && tag.CreatedMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            );

    public static Shape<SegmentTag?> TagOrNone => (ref f, it) => f.Optional(it, Tag);

    public static Shape<WatchedName> Watched => (ref f, it) => new(f.Of(it.Key), f.Of(it.Asker));

    public static Shape<NameState> NameStatus =>
        (ref f, it) => new(f.Of(it.Version), f.Of(it.Size), f.Of(it.IsLost), f.Of(it.Refusal));

    public static Shape<PartitionCounts> Partition =>
        (ref f, it) => new(f.Of(it.Segment), f.Count(it.Entries), f.Count(it.Hits), f.Count(it.Misses));

    public static Shape<SegmentsAnswer> SegmentPage =>
        (ref f, it) =>
        {
            (IReadOnlyList<SegmentInfo> segments, bool more) = (f.List(it?.Segments, SegmentLine), f.Of(it?.More));
            return new(0, "", 0, 0, WithNames(ref f, segments), more);
        };

    public static Shape<SegmentDetails> SegmentDetail =>
        (ref f, it) =>
        {
            var details = new SegmentDetails(
                f.Of(it?.Info, SegmentLine),
                f.Of(it?.Token),
                f.Of(it?.FirstShard),
                f.List(it?.Places, Place)
            );
            return WithNames(ref f, [(it ?? details).Info]) is [var info] ? details with { Info = info } : details;
        };

    private static Shape<SegmentPlace> Place => (ref f, it) => new(f.Of(it.Silo), f.Of(it.Extents), f.Of(it.Bytes));

    private static Shape<SegmentInfo> SegmentLine =>
        (ref f, it) =>
            new(
                f.Of(it?.Id),
                f.Of(it?.Key),
                f.Of(it?.Size),
                f.Of(it?.Flags),
                f.Of(it?.Copies),
                f.Of(it?.Owner),
                f.Of(it?.Writer),
                f.Of(it?.Readers),
                f.Of(it?.Charged)
            )
            {
                FirstShard = f.Of(it?.FirstShard),
            };

    private static IReadOnlyList<SegmentInfo> WithNames(ref Fields f, IReadOnlyList<SegmentInfo> segments) =>
        f.HasTail(segments.Any(static it => it is not { Tag: null, Tenant: "" }))
            ? f.Extend(segments, (ref f, it) => it! with { Tag = f.Of(it.Tag, TagOrNone), Tenant = f.Of(it.Tenant) })
            : segments;
}
