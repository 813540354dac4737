using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes the commands and requests of recovery, each with its kind first.</summary>
internal static class RecoveryCodec
{
    private enum CommandKind : byte
    {
        Begin = 71,
        Abort = 72,
        Report = 73,
        Fail = 74,
        RollBack = 75,
        BeginStop = 76,
        ResumeWrites = 77,
    }

    private enum RequestKind : byte
    {
        Duty = 100,
        Extras = 101,
        Retention = 102,
        ReadFile = 103,
        WritePause = 104,
        LastWriter = 115,
        Upkeep = 105,
    }

    public static void Write(ref SpanWriter to, RecoveryCommand command)
    {
        switch (command)
        {
            case BeginRecovery it:
                to.U8((byte)CommandKind.Begin);
                to.Bool(it.Rules.Automatic);
                WriteSilos(ref to, it.Rules.Away);
                to.U32((uint)it.Rules.Sparse.Count);
                foreach ((SiloId silo, long bytes) in it.Rules.Sparse)
                {
                    to.U16(silo.Value);
                    to.I64(bytes);
                }
                break;
            case UpkeepCommand it:
                UpkeepCodec.Write(ref to, it);
                break;
            case AbortRecovery it:
                to.U8((byte)CommandKind.Abort);
                to.U64(it.Job);
                break;
            case ReportRecovery it:
                to.U8((byte)CommandKind.Report);
                to.U64(it.Job);
                Write(ref to, it.Silo);
                to.U8(it.Percent);
                to.I64(it.TimeMs);
                break;
            case FailRecovery it:
                to.U8((byte)CommandKind.Fail);
                to.U64(it.Job);
                to.U8((byte)it.Verdict);
                to.String(it.Reason);
                WriteNumbers(ref to, [.. it.Segments.Select(static id => id.Value)]);
                break;
            case BeginStop it:
                to.U8((byte)CommandKind.BeginStop);
                Write(ref to, it.Silo);
                WriteMissing(ref to, it.Missing);
                break;
            case ResumeWrites it:
                to.U8((byte)CommandKind.ResumeWrites);
                WriteMissing(ref to, it.Missing);
                break;
            case RollBack it:
                to.U8((byte)CommandKind.RollBack);
                to.U64(it.Segment.Value);
                to.U64(it.Snapshot);
                break;
        }
    }

    /// <summary>Reads the fields of a command; null if the kind is not one of recovery.</summary>
    public static Command? ReadCommand(byte kind, ref SpanReader from) =>
        (CommandKind)kind switch
        {
            CommandKind.Begin => new BeginRecovery(
                new RecoveryRules(from.Bool(), ReadSilos(ref from), ReadSparse(ref from))
            ),
            CommandKind.Abort => new AbortRecovery(from.U64()),
            CommandKind.Report => new ReportRecovery(from.U64(), ReadLife(ref from), from.UpTo(100), from.I64()),
            CommandKind.Fail => new FailRecovery(
                from.U64(),
                (RecoveryVerdict)from.UpTo((byte)RecoveryVerdict.Newer),
                from.String(),
                ReadSegments(ref from)
            ),
            CommandKind.BeginStop => new BeginStop(ReadLife(ref from), ReadMissing(ref from)),
            CommandKind.ResumeWrites => new ResumeWrites(ReadMissing(ref from)),
            CommandKind.RollBack => new RollBack(new SegmentId(from.U64()), from.U64()),
            _ => UpkeepCodec.ReadCommand(kind, ref from),
        };

    /// <summary>Writes a request; false if it is not one of recovery.</summary>
    public static bool TryWrite(ref SpanWriter to, CouncilRequest request)
    {
        switch (request)
        {
            case GetRecoveryDuty it:
                to.U8((byte)RequestKind.Duty);
                Write(ref to, it.Silo);
                to.U64(it.After.Value);
                return true;
            case GetLastWriter it:
                to.U8((byte)RequestKind.LastWriter);
                to.U64(it.Segment.Value);
                return true;
            case GetSnapshotExtras it:
                to.U8((byte)RequestKind.Extras);
                to.U64(it.Snapshot);
                return true;
            case GetWritePause it:
                to.U8((byte)RequestKind.WritePause);
                to.U64(it.Known);
                to.U64(it.After);
                return true;
            case GetUpkeep it:
                to.U8((byte)RequestKind.Upkeep);
                to.U16(it.Silo.Value);
                to.U64(it.After);
                return true;
            case GetRetention:
                to.U8((byte)RequestKind.Retention);
                return true;
            case ReadSnapshotFile it:
                to.U8((byte)RequestKind.ReadFile);
                to.U64(it.Pin);
                to.U64(it.File);
                to.I64(it.Offset);
                to.U32((uint)it.Length);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Reads the fields of a request; null if the kind is not one of recovery or a field is invalid.</summary>
    public static CouncilRequest? ReadRequest(byte kind, ref SpanReader from) =>
        (RequestKind)kind switch
        {
            RequestKind.Duty => new GetRecoveryDuty(ReadLife(ref from), new SegmentId(from.U64())),
            RequestKind.LastWriter => new GetLastWriter(new SegmentId(from.U64())),
            RequestKind.Extras => new GetSnapshotExtras(from.U64()),
            RequestKind.WritePause => new GetWritePause(from.U64(), from.U64()),
            RequestKind.Upkeep => new GetUpkeep(new SiloId(from.U16()), from.U64()),
            RequestKind.Retention => new GetRetention(),
            RequestKind.ReadFile
                when new ReadSnapshotFile(from.U64(), from.U64(), from.I64(), (int)from.U32())
                    is { Offset: >= 0, Length: >= 0 and <= ReadSnapshotFile.LengthMax } read => read,
            _ => null,
        };

    public static void Write(ref SpanWriter to, SiloLife silo)
    {
        to.U16(silo.Silo.Value);
        to.U64(silo.Incarnation.Value);
    }

    public static SiloLife ReadLife(ref SpanReader from) => new(new SiloId(from.U16()), new Incarnation(from.U64()));

    public static void WriteNumbers(ref SpanWriter to, IReadOnlyCollection<ulong> numbers)
    {
        to.U32((uint)numbers.Count);
        foreach (ulong number in numbers)
            to.U64(number);
    }

    public static ulong[] ReadNumbers(ref SpanReader from)
    {
        ulong[] numbers = new ulong[from.Count(sizeof(ulong))];
        for (int i = 0; i < numbers.Length; i++)
            numbers[i] = from.U64();
        return numbers;
    }

    public static SegmentId[] ReadSegments(ref SpanReader from) =>
        [.. ReadNumbers(ref from).Select(static number => new SegmentId(number))];

    public static void WriteSilos(ref SpanWriter to, IReadOnlyList<SiloId> silos)
    {
        to.U32((uint)silos.Count);
        foreach (SiloId silo in silos)
            to.U16(silo.Value);
    }

    public static SiloId[] ReadSilos(ref SpanReader from)
    {
        var silos = new SiloId[from.Count(sizeof(ushort))];
        for (int i = 0; i < silos.Length; i++)
            silos[i] = new SiloId(from.U16());
        return silos;
    }

    private static void WriteMissing(ref SpanWriter to, MissingSilos missing)
    {
        WriteSilos(ref to, missing.Unresponsive);
        WriteSilos(ref to, missing.NotVoting);
    }

    private static MissingSilos ReadMissing(ref SpanReader from) => new(ReadSilos(ref from), ReadSilos(ref from));

    private static (SiloId, long)[] ReadSparse(ref SpanReader from)
    {
        var sparse = new (SiloId, long)[from.Count(sizeof(ushort) + sizeof(long))];
        for (int i = 0; i < sparse.Length; i++)
            sparse[i] = (new SiloId(from.U16()), from.I64());
        return sparse;
    }
}
