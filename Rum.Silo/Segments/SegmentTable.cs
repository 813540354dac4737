using System.Diagnostics.CodeAnalysis;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The segments, by number and by key, and the counters that their numbers and write tokens come from.
/// </summary>
internal sealed class SegmentTable(DecreeCounter decrees)
{
    private readonly NumberedTable<SegmentRecord> _segments = new();
    private ulong _nextToken = 1;

    /// <summary>The count in the next segment's number.</summary>
    public ulong NextNumber { get; private set; } = 1;

    /// <summary>The last decree that changed a named segment.</summary>
    public ulong NamedDecree { get; private set; }

    /// <summary>Rises whenever a snapshot would list the named segments differently. Not part of the state.</summary>
    public long NamedChanges { get; private set; }

    public int Count => _segments.Count;

    public IEnumerable<SegmentRecord> Values => _segments.Values;

    /// <summary>Named segments, without those that are being restored.</summary>
    public SegmentNames Names { get; } = new();

    /// <summary>
    /// What recovery knows about segments that have lost pages, by number. An entry goes with its segment.
    /// </summary>
    public SortedDictionary<ulong, SegmentLoss> Losses { get; } = [];

    public LastWriterTable LastWriters { get; } = new();

    public SegmentRecord this[ulong number] => _segments[number];

    public bool ContainsKey(ulong number) => _segments.ContainsKey(number);

    public bool TryGetValue(ulong number, [NotNullWhen(true)] out SegmentRecord? segment) =>
        _segments.TryGetValue(number, out segment);

    public SegmentRecord? GetValueOrDefault(ulong number) => _segments.GetValueOrDefault(number);

    public IEnumerable<(ulong Number, SegmentRecord Record)> After(ulong number) => _segments.After(number);

    /// <summary>Enters a segment that was made with <see cref="NextNumber"/>.</summary>
    public void Add(SegmentRecord segment)
    {
        NextNumber++;
        _segments.Add(segment.Id.Value, segment);
        if (segment.IsNamed)
            Publish(segment);
    }

    /// <summary>From now on the segment is found by its key.</summary>
    public void Publish(SegmentRecord segment)
    {
        bool added = Names.TryAdd(segment);
        Invariant.Check(added);
        MarkChanged(segment);
    }

    /// <summary>From now on the segment is not found by its key.</summary>
    public void Supersede(SegmentRecord segment)
    {
        MarkChanged(segment);
        Names.Remove(segment);
        segment.Flags |= VersionFlags.Superseded;
    }

    public void Remove(SegmentRecord segment)
    {
        _segments.Remove(segment.Id.Value);
        Losses.Remove(segment.Id.Value);
        LastWriters.Forget(segment);
        MarkChanged(segment);
        if (segment.IsNamed)
            Names.Remove(segment);
    }

    public SegmentLoss LossOf(SegmentRecord segment) =>
        Losses.TryGetValue(segment.Id.Value, out SegmentLoss? loss)
            ? loss
            : Losses[segment.Id.Value] = new SegmentLoss();

    /// <inheritdoc cref="SegmentLoss.Blocked"/>
    public bool IsBlocked(SegmentRecord segment) => Losses.GetValueOrDefault(segment.Id.Value) is { Blocked: true };

    /// <summary>Whether an extent is lost although its shard may be served.</summary>
    public bool HasLost(SegmentRecord segment, long extent) =>
        Losses.GetValueOrDefault(segment.Id.Value)?.Extents.Contains(extent) == true;

    /// <summary>Makes a session the writer, with a token above all before it.</summary>
    public void GrantWrite(SegmentRecord segment, SessionId writer)
    {
        (segment.Token, segment.Writer, segment.UnchangedSince) = (_nextToken++, writer, 0);
        if (writer.Value != 0)
            LastWriters.Forget(segment);
    }

    public static void Release(SegmentRecord segment, SessionId session)
    {
        if (segment.Writer == session)
            segment.Writer = default;
        segment.Readers.Remove(session.Value);
    }

    public void MarkChanged(SegmentRecord segment)
    {
        if (segment.IsNamed)
            (NamedDecree, NamedChanges) = (decrees.Current, NamedChanges + 1);
    }

    public void CompleteTag(SegmentRecord segment, SegmentTag tag)
    {
        SegmentTag complete = (segment.Tag ?? SegmentTag.Unknown).CompletedBy(tag);
        if (complete != segment.Tag)
            (segment.Tag, NamedChanges) = (complete, NamedChanges + 1);
    }

    public static SegmentInfo Info(SegmentRecord segment)
    {
        long charged = 0;
        foreach ((long first, long end) in segment.Held.Runs)
        {
            // Only the last extent below the size can be charged in part.
            if (!segment.Sparse)
                charged += ((end - first - 1) << Layout.ExtentShift) + segment.ChargeOf(end - 1, segment.Size);
        }
        return new SegmentInfo(
            segment.Id,
            segment.Key,
            segment.Size,
            segment.Flags,
            segment.Copies,
            segment.Owner,
            segment.Writer,
            segment.Readers.Count,
            charged
        )
        {
            FirstShard = segment.FirstShard,
        };
    }

    public void SkipNumbers(ulong count)
    {
        NextNumber += count;
        _nextToken += count;
    }

    public void Verify()
    {
        foreach (SegmentRecord segment in _segments.Values)
        {
            Invariant.Check(KeyOwner.Counted(segment.Id.Value) < NextNumber && segment.Token < _nextToken);
            Invariant.Check(segment.IsNamed ? Names.Get(segment.Name) == segment : segment.Owner == segment.Writer);
            Invariant.Check(!segment.IsPublished || segment.Writer == segment.Owner);
            Invariant.Check(!segment.IsSuperseded || segment.Readers.Count > 0);
        }
        Invariant.Check(Names.Count == _segments.Values.Count(static segment => segment.IsNamed));
    }

    public void WriteCounters(ref SpanWriter to)
    {
        to.U64(NextNumber);
        to.U64(_nextToken);
    }

    public void ReadCounters(ref SpanReader from) => (NextNumber, _nextToken) = (from.U64(), from.U64());

    public void ReadNamedDecree(ref SpanReader from) => NamedDecree = from.U64();

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)_segments.Count);
        foreach (SegmentRecord segment in _segments.Values)
            WriteSegment(ref to, segment);
    }

    public bool Read(ref SpanReader from)
    {
        int count = from.Count(8 + 16);
        for (int i = 0; i < count && !from.Failed; i++)
        {
            var segment = new SegmentRecord
            {
                Id = new SegmentId(from.U64()),
                Key = from.U128(),
                Copies = from.U8(),
                Flags = (SegmentFlags)from.U16(),
                FirstShard = new ShardId(from.U16()),
                Owner = new SessionId(from.U64()),
                Size = from.I64(),
                Token = from.U64(),
                Writer = new SessionId(from.U64()),
            };
            int readers = from.Count(8);
            for (int reader = 0; reader < readers; reader++)
                segment.Readers.Add(from.U64());
            if (CouncilLimits.CheckSize(segment.Size) is not null)
                return false;
            if (!ExtentRuns.TryRead(ref from, Layout.ExtentsFor(segment.Size), out segment.Held))
                return false;
            if (!_segments.TryAdd(segment.Id.Value, segment))
                return false;
            if (segment.IsNamed && !Names.TryAdd(segment))
                return false;
        }
        return !from.Failed;
    }

    public void WriteTags(ref SpanWriter to)
    {
        foreach (SegmentRecord segment in Values)
            to.Put(segment.Tag, SegmentShapes.TagOrNone);
    }

    public bool ReadTags(ref SpanReader from)
    {
        foreach (SegmentRecord segment in Values)
            segment.Tag = from.Get(SegmentShapes.TagOrNone);
        return !from.Failed;
    }

    /// <summary>Writes <see cref="SegmentRecord.UnchangedSince"/> and <see cref="SegmentRecord.RevertsTo"/>.</summary>
    public void WriteOrigins(ref SpanWriter to)
    {
        SegmentRecord[] some = [.. Values.Where(static it => it.UnchangedSince != 0 || it.RevertsTo.Value != 0)];
        to.U32((uint)some.Length);
        foreach (SegmentRecord segment in some)
        {
            to.U64(segment.Id.Value);
            to.U64(segment.UnchangedSince);
            to.U64(segment.RevertsTo.Value);
        }
    }

    public bool ReadOrigins(ref SpanReader from)
    {
        for (int left = from.Count(3 * sizeof(ulong)); left > 0; left--)
        {
            if (!TryGetValue(from.U64(), out SegmentRecord? segment))
                return false;
            (segment.UnchangedSince, segment.RevertsTo) = (from.U64(), new SegmentId(from.U64()));
        }
        return !from.Failed;
    }

    private static void WriteSegment(ref SpanWriter to, SegmentRecord segment)
    {
        to.U64(segment.Id.Value);
        to.U128(segment.Key);
        to.U8(segment.Copies);
        to.U16((ushort)segment.Flags);
        to.U16(segment.FirstShard.Value);
        to.U64(segment.Owner.Value);
        to.I64(segment.Size);
        to.U64(segment.Token);
        to.U64(segment.Writer.Value);
        to.U32((uint)segment.Readers.Count);
        foreach (ulong reader in segment.Readers)
            to.U64(reader);
        segment.Held.Write(ref to);
    }
}
