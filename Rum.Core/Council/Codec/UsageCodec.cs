using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>The requests about the use of memory.</summary>
internal static class UsageCodec
{
    public const int TotalsBytesMax = 7 * 9;
    public const int StatusBytesMax = (4 * (2 + (3 * ProgramIdentity.LengthMax))) + TotalsBytesMax + (5 * 9);

    private enum Kind : byte
    {
        Heartbeat = 60,
        NoteProgram = 61,
        NoteSparse = 62,
        GetUsage = 63,
        NoteMaps = 82,
    }

    /// <summary>False: it is another request, and nothing was written.</summary>
    public static bool TryWrite(ref SpanWriter to, CouncilRequest request)
    {
        switch (request)
        {
            case Heartbeat { Status: { } status } it:
                Write(ref to, Kind.Heartbeat, it.Session, status);
                return true;
            case NoteProgram it:
                Write(ref to, Kind.NoteProgram, it.Session, it.Status);
                return true;
            case NoteSparse it:
                to.U8((byte)Kind.NoteSparse);
                to.U64(it.Silo.Value);
                to.U32((uint)it.Segments.Count);
                foreach ((SegmentId segment, long bytes) in it.Segments)
                {
                    to.U64(segment.Value);
                    Write(ref to, bytes);
                }
                return true;
            case NoteMaps it:
                to.U8((byte)Kind.NoteMaps);
                to.U32((uint)it.Partitions.Count);
                foreach (PartitionCounts partition in it.Partitions)
                {
                    to.U64(partition.Segment.Value);
                    Write(ref to, partition.Entries, partition.Hits, partition.Misses);
                }
                to.U64(it.Silo.Value);
                return true;
            case GetUsage it:
                to.U8((byte)Kind.GetUsage);
                to.U16((ushort)it.Rows);
                to.Bool(it.WithNames);
                to.String(it.Search);
                to.U64(it.Program.Value);
                to.Bool(it.After is not null);
                if (it.After is { } after)
                    to.U64(after.Value);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Null: it is another kind, and nothing was read.</summary>
    public static CouncilRequest? Read(byte kind, ref SpanReader from)
    {
        switch ((Kind)kind)
        {
            case Kind.Heartbeat:
                return new Heartbeat(new SessionId(from.U64())) { Status = ReadStatus(ref from) };
            case Kind.NoteProgram:
                return new NoteProgram(new SessionId(from.U64()), ReadStatus(ref from));
            case Kind.NoteSparse:
                var silo = new Incarnation(from.U64());
                var segments = new (SegmentId, long)[from.Count(sizeof(ulong) + 1)];
                for (int i = 0; i < segments.Length; i++)
                    segments[i] = (new SegmentId(from.U64()), ReadCount(ref from));
                return new NoteSparse(silo, segments);
            case Kind.NoteMaps:
                var counts = new PartitionCounts[from.Count(sizeof(ulong) + 3)];
                for (int i = 0; i < counts.Length; i++)
                    counts[i] = new(new(from.U64()), ReadCount(ref from), ReadCount(ref from), ReadCount(ref from));
                return new NoteMaps(new Incarnation(from.U64()), counts);
            case Kind.GetUsage:
                return new GetUsage(from.U16(), from.Bool())
                {
                    Search = from.String(),
                    Program = new SessionId(from.U64()),
                    After = from.Bool() ? new SessionId(from.U64()) : null,
                };
            default:
                return null;
        }
    }

    private static void Write(ref SpanWriter to, Kind kind, SessionId session, ProgramStatus it)
    {
        to.U8((byte)kind);
        to.U64(session.Value);
        Write(ref to, it);
    }

    public static void Write(ref SpanWriter to, ProgramStatus it)
    {
        to.String(it.Identity.Host);
        to.String(it.Identity.User);
        to.String(it.Identity.Label);
        to.String(it.Transport);
        Write(ref to, it.Totals);
        Write(ref to, it.LocalBytes, it.LocalLimitBytes, it.FaultsWaiting, it.FaultP50Ns, it.FaultP99Ns);
    }

    public static void Write(ref SpanWriter to, ProgramTotals all)
    {
        Write(ref to, all.UptimeMs, all.Faults, all.WaitedNs, all.FaultsWithHalfMore, all.FaultsWithTwice);
        Write(ref to, all.BytesRead, all.BytesWritten);
    }

    public static void Write(ref SpanWriter to, params ReadOnlySpan<long> counts)
    {
        foreach (long count in counts)
            to.Var((ulong)Math.Max(count, 0));
    }

    public static ProgramStatus ReadStatus(ref SpanReader from) =>
        new(
            new ProgramIdentity(Host: ReadText(ref from), User: ReadText(ref from), Label: ReadText(ref from)),
            Transport: ReadText(ref from),
            ReadTotals(ref from),
            LocalBytes: ReadCount(ref from),
            LocalLimitBytes: ReadCount(ref from),
            FaultsWaiting: ReadCount(ref from),
            FaultP50Ns: ReadCount(ref from),
            FaultP99Ns: ReadCount(ref from)
        );

    public static ProgramTotals ReadTotals(ref SpanReader from) =>
        new(
            UptimeMs: ReadCount(ref from),
            Faults: ReadCount(ref from),
            WaitedNs: ReadCount(ref from),
            FaultsWithHalfMore: ReadCount(ref from),
            FaultsWithTwice: ReadCount(ref from),
            BytesRead: ReadCount(ref from),
            BytesWritten: ReadCount(ref from)
        );

    private static string ReadText(ref SpanReader from)
    {
        string text = from.String();
        if (!ProgramIdentity.IsValid(text))
            from.Fail();
        return text;
    }

    public static long ReadCount(ref SpanReader from)
    {
        long count = (long)from.Var();
        if (count < 0)
            from.Fail();
        return count;
    }
}
