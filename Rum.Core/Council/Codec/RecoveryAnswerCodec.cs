using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes the answers of recovery, after the fields that all answers have, and its status.</summary>
internal static class RecoveryAnswerCodec
{
    private const int LabelBytesMin = 8 + 2 + 8;

    private enum Kind : byte
    {
        None = 0,
        Duty = 100,
        Extras = 101,
        Retention = 102,
        Bytes = 103,
        WritePause = 104,
        LastWriter = 115,
        Upkeep = 105,
    }

    /// <summary>The kind of an answer; 0 if it is not one of recovery.</summary>
    public static byte KindOf(CouncilAnswer answer) =>
        (byte)(
            answer switch
            {
                RecoveryDutyAnswer => Kind.Duty,
                LastWriterAnswer => Kind.LastWriter,
                SnapshotExtrasAnswer => Kind.Extras,
                RetentionAnswer => Kind.Retention,
                SnapshotBytesAnswer => Kind.Bytes,
                WritePauseAnswer => Kind.WritePause,
                UpkeepAnswer => Kind.Upkeep,
                _ => Kind.None,
            }
        );

    public static void Write(ref SpanWriter to, CouncilAnswer answer)
    {
        switch (answer)
        {
            case RecoveryDutyAnswer it:
                WriteDuty(ref to, it);
                break;
            case LastWriterAnswer it:
                to.U64(it.Writer.Token);
                to.Bool(it.Writer.MayHaveLostWrites);
                break;
            case SnapshotExtrasAnswer it:
                RecoveryCodec.WriteNumbers(ref to, [.. it.Unsaved.Select(static id => id.Value)]);
                WriteBytes(ref to, it.Tenants);
                // Only at feature level 2, so silos of 0.2 never receive it.
                if (it.IsFull || it.SameSegmentsSince != 0)
                    to.Bool(it.IsFull);
                if (it.SameSegmentsSince != 0)
                    to.U64(it.SameSegmentsSince);
                break;
            case UpkeepAnswer it:
                UpkeepCodec.Write(ref to, it);
                break;
            case RetentionAnswer it:
                RecoveryCodec.WriteNumbers(ref to, it.Kept);
                RecoveryCodec.WriteNumbers(ref to, it.LastCopies);
                break;
            case WritePauseAnswer it:
                to.U64(it.ChangedIn);
                to.Bool(it.IsTotal);
                to.U64(it.NeededSnapshot);
                RecoveryCodec.WriteNumbers(ref to, it.Segments);
                break;
            case SnapshotBytesAnswer it:
                to.String(it.Path);
                to.I64(it.FileLength);
                WriteBytes(ref to, it.Bytes);
                break;
        }
    }

    public static CouncilAnswer? Read(byte kind, ulong decree, ulong view, ref SpanReader from) =>
        (Kind)kind switch
        {
            Kind.Duty => ReadDuty(decree, view, ref from),
            Kind.LastWriter => new LastWriterAnswer(decree, view, new LastWriter(from.U64(), from.Bool())),
            Kind.Extras => new SnapshotExtrasAnswer(
                decree,
                view,
                RecoveryCodec.ReadSegments(ref from),
                ReadBytes(ref from)
            )
            {
                IsFull = from.Remaining > 0 && from.Bool(),
                SameSegmentsSince = from.Remaining > 0 ? from.U64() : 0,
            },
            Kind.Upkeep => UpkeepCodec.ReadAnswer(decree, view, ref from),
            Kind.Retention => new RetentionAnswer(
                decree,
                view,
                RecoveryCodec.ReadNumbers(ref from),
                RecoveryCodec.ReadNumbers(ref from)
            ),
            Kind.WritePause => new WritePauseAnswer(
                decree,
                view,
                from.U64(),
                from.Bool(),
                from.U64(),
                RecoveryCodec.ReadNumbers(ref from)
            ),
            Kind.Bytes => new SnapshotBytesAnswer(from.String(), from.I64(), ReadBytes(ref from)),
            _ => null,
        };

    public static void WriteStatus(ref SpanWriter to, RecoveryStatus status)
    {
        to.U8((byte)(status.Percent + 1));
        foreach (int count in status.Counts)
            to.U32((uint)count);
        to.U32((uint)status.Lost.Count);
        foreach (LostSegment lost in status.Lost)
        {
            to.U64(lost.Id.Value);
            to.U128(lost.Key);
            to.U8((byte)lost.State);
            WriteLabel(ref to, lost.Snapshot);
            to.String(lost.Detail);
        }
        WriteHistory(ref to, status.Recovered);
        WriteLabel(ref to, status.Fallback);
    }

    public static RecoveryStatus ReadStatus(ref SpanReader from)
    {
        int percent = from.UpTo(101) - 1;
        int[] counts = new int[RecoveryStatus.States];
        for (int i = 0; i < counts.Length; i++)
            counts[i] = (int)from.U32();
        var lost = new LostSegment[from.Count(8 + 16 + 1 + LabelBytesMin + 2)];
        for (int i = 0; i < lost.Length; i++)
        {
            lost[i] = new LostSegment(
                new SegmentId(from.U64()),
                from.U128(),
                (LossState)from.UpTo(RecoveryStatus.States - 1),
                ReadLabel(ref from),
                from.String()
            );
        }
        return new RecoveryStatus(percent, counts, lost, ReadHistory(ref from), ReadLabel(ref from));
    }

    public static void WriteHistory(ref SpanWriter to, IReadOnlyCollection<RecoveredSegment> history)
    {
        to.U32((uint)history.Count);
        foreach (RecoveredSegment it in history)
        {
            to.U64(it.Number);
            to.U64(it.Id.Value);
            to.U128(it.Key);
            WriteLabel(ref to, it.Snapshot);
            to.I64(it.RecoveredMs);
            to.U64(it.NextSnapshot);
        }
    }

    public static RecoveredSegment[] ReadHistory(ref SpanReader from)
    {
        var history = new RecoveredSegment[from.Count(8 + 8 + 16 + LabelBytesMin + 8 + 8)];
        for (int i = 0; i < history.Length; i++)
        {
            history[i] = new RecoveredSegment(
                from.U64(),
                new SegmentId(from.U64()),
                from.U128(),
                ReadLabel(ref from),
                from.I64(),
                from.U64()
            );
        }
        return history;
    }

    private static void WriteDuty(ref SpanWriter to, RecoveryDutyAnswer duty)
    {
        to.U64(duty.Job);
        to.U32((uint)duty.Shards.Count);
        foreach (DutyShard shard in duty.Shards)
        {
            to.U16(shard.Shard.Value);
            to.U32(shard.Epoch);
            to.Bool(shard.Shared);
        }
        UpkeepCodec.WriteSources(ref to, duty.Sources);
        SnapshotCodec.WriteSegments(ref to, [.. duty.Segments.Select(static it => it.Segment)]);
        foreach (DutySegment segment in duty.Segments)
        {
            to.U64(segment.Token);
            to.U64(segment.Snapshot);
            WriteRuns(ref to, segment.Load);
            WriteRuns(ref to, segment.Compare);
            if ((segment.Segment.Flags & VersionFlags.Published) != 0)
                to.U64(segment.SavedId.Value);
        }
        to.Bool(duty.More);
        // Only at feature level 4, so older silos never receive them.
        if (
            duty.Segments.Any(static it =>
                it.SavedId != it.Segment.Id && !it.Segment.Flags.HasFlag(VersionFlags.Published)
            )
        )
        {
            foreach (DutySegment segment in duty.Segments)
                to.U64(segment.SavedId.Value);
        }
    }

    private static RecoveryDutyAnswer ReadDuty(ulong decree, ulong view, ref SpanReader from)
    {
        ulong job = from.U64();
        var shards = new DutyShard[from.Count(2 + 4 + 1)];
        for (int i = 0; i < shards.Length; i++)
            shards[i] = new DutyShard(new ShardId(from.U16()), from.U32(), from.Bool());
        DutySource[] sources = UpkeepCodec.ReadSources(ref from);
        SnapshotSegment[] shapes = SnapshotCodec.ReadSegments(ref from);
        var segments = new DutySegment[shapes.Length];
        for (int i = 0; i < segments.Length; i++)
            segments[i] = new DutySegment(shapes[i], from.U64(), from.U64(), ReadRuns(ref from), ReadRuns(ref from))
            {
                SavedId = (shapes[i].Flags & VersionFlags.Published) != 0 ? new(from.U64()) : shapes[i].Id,
            };
        bool more = from.Bool();
        for (int i = 0, count = from.Remaining > 0 ? segments.Length : 0; i < count; i++)
            segments[i] = segments[i] with { SavedId = new SegmentId(from.U64()) };
        return new RecoveryDutyAnswer(decree, view, job, shards, sources, segments, more);
    }

    private static void WriteRuns(ref SpanWriter to, IReadOnlyList<(long First, long End)> runs)
    {
        to.U32((uint)runs.Count);
        foreach ((long first, long end) in runs)
        {
            to.U32((uint)first);
            to.U32((uint)end);
        }
    }

    private static (long First, long End)[] ReadRuns(ref SpanReader from)
    {
        var runs = new (long, long)[from.Count(8)];
        for (int i = 0; i < runs.Length; i++)
            runs[i] = (from.U32(), from.U32());
        return runs;
    }

    private static void WriteLabel(ref SpanWriter to, SnapshotLabel label)
    {
        to.U64(label.Id);
        to.String(label.Name);
        to.I64(label.TimeMs);
    }

    private static SnapshotLabel ReadLabel(ref SpanReader from) => new(from.U64(), from.String(), from.I64());

    private static void WriteBytes(ref SpanWriter to, byte[] bytes)
    {
        to.U32((uint)bytes.Length);
        to.Raw(bytes);
    }

    private static byte[] ReadBytes(ref SpanReader from) => from.Raw(from.Count(1)).ToArray();
}
