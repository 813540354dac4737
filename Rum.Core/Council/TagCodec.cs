using Rum.Core.Wire;

namespace Rum.Core.Council;

/// <summary>Encodes a <see cref="SegmentTag"/>, or none, in commands, answers, checkpoints and snapshots.</summary>
internal static class TagCodec
{
    public static void Write(ref SpanWriter to, SegmentTag? tag)
    {
        to.Bool(tag is not null);
        if (tag is null)
            return;
        to.String(tag.Name);
        to.U8((byte)tag.Kind);
        to.I64(tag.CreatedMs);
    }

    public static SegmentTag? Read(ref SpanReader from)
    {
        if (!from.Bool())
            return null;
        var tag = new SegmentTag(from.String(), (SegmentKind)from.UpTo((byte)SegmentKind.Map), from.I64());
        if (tag.CreatedMs < 0 || tag.CreatedMs > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            from.Fail();
        return tag;
    }

    public static bool HasTags(IEnumerable<SnapshotSegment> segments) => segments.Any(static it => it.Tag is not null);

    public static void Write(ref SpanWriter to, IEnumerable<SnapshotSegment> segments)
    {
        foreach (SnapshotSegment segment in segments)
            Write(ref to, segment.Tag);
    }

    /// <summary>Returns the segments with their tags.</summary>
    public static List<SnapshotSegment> Read(ref SpanReader from, IReadOnlyList<SnapshotSegment> segments)
    {
        var tagged = new List<SnapshotSegment>(segments.Count);
        foreach (SnapshotSegment segment in segments)
            tagged.Add(segment with { Tag = Read(ref from) });
        return tagged;
    }
}
