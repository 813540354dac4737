using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes <see cref="UpkeepCommand"/>, with its kind first, and <see cref="UpkeepAnswer"/>.</summary>
internal static class UpkeepCodec
{
    private enum Kind : byte
    {
        BeginFull = 78,
        HoldNamed = 79,
        FailPart = 80,
        Disk = 81,
        Copies = 82,
        GiveUp = 83,
    }

    public static void Write(ref SpanWriter to, UpkeepCommand command)
    {
        switch (command)
        {
            case BeginFullSnapshot it:
                to.U8((byte)Kind.BeginFull);
                to.String(it.Name);
                to.I64(it.TimeMs);
                break;
            case HoldNamedSegments:
                to.U8((byte)Kind.HoldNamed);
                break;
            case FailSnapshotPart it:
                to.U8((byte)Kind.FailPart);
                to.U64(it.Snapshot);
                RecoveryCodec.Write(ref to, it.Silo);
                to.String(it.Reason);
                break;
            case ReportSnapshotDisk it:
                to.U8((byte)Kind.Disk);
                RecoveryCodec.Write(ref to, it.Silo);
                Write(ref to, it.Disk);
                break;
            case ReportSnapshotCopies it:
                to.U8((byte)Kind.Copies);
                to.U64(it.Snapshot);
                RecoveryCodec.Write(ref to, it.Silo);
                SnapshotCodec.WriteShards(ref to, it.Shards);
                to.String(it.Damage);
                to.I64(it.Bytes);
                break;
            case GiveUpSilo it:
                to.U8((byte)Kind.GiveUp);
                RecoveryCodec.Write(ref to, it.Silo);
                break;
        }
    }

    /// <summary>Reads the fields of a command; null if the kind is not one of these.</summary>
    public static Command? ReadCommand(byte kind, ref SpanReader from) =>
        (Kind)kind switch
        {
            Kind.BeginFull => new BeginFullSnapshot(from.String(), from.I64()),
            Kind.HoldNamed => new HoldNamedSegments(),
            Kind.FailPart => new FailSnapshotPart(from.U64(), RecoveryCodec.ReadLife(ref from), from.String()),
            Kind.Disk => new ReportSnapshotDisk(RecoveryCodec.ReadLife(ref from), ReadDisk(ref from)),
            Kind.Copies => new ReportSnapshotCopies(
                from.U64(),
                RecoveryCodec.ReadLife(ref from),
                SnapshotCodec.ReadShards(ref from),
                from.String(),
                from.I64()
            ),
            Kind.GiveUp => new GiveUpSilo(RecoveryCodec.ReadLife(ref from)),
            _ => null,
        };

    public static void Write(ref SpanWriter to, SnapshotDisk disk)
    {
        to.String(disk.Problem);
        to.Bool(disk.HasSchedule);
    }

    public static SnapshotDisk ReadDisk(ref SpanReader from) => new(from.String(), from.Bool());

    public static void Write(ref SpanWriter to, UpkeepAnswer answer)
    {
        to.Bool(answer.InUse);
        to.Bool(answer.Disk is not null);
        if (answer.Disk is not null)
            Write(ref to, answer.Disk);
        to.U32((uint)answer.Holdings.Count);
        foreach (Holding holding in answer.Holdings)
        {
            to.U64(holding.Snapshot);
            SnapshotCodec.WriteShards(ref to, holding.Shards);
            SnapshotCodec.WriteShards(ref to, holding.Bad);
        }
        to.Bool(answer.More);
        WriteSources(ref to, answer.Repair);
        to.Bool(answer.IsUrgent);
    }

    public static UpkeepAnswer ReadAnswer(ulong decree, ulong view, ref SpanReader from)
    {
        bool inUse = from.Bool();
        SnapshotDisk? disk = from.Bool() ? ReadDisk(ref from) : null;
        var holdings = new Holding[from.Count(8 + 4 + 4)];
        for (int i = 0; i < holdings.Length; i++)
            holdings[i] = new(from.U64(), SnapshotCodec.ReadShards(ref from), SnapshotCodec.ReadShards(ref from));
        return new UpkeepAnswer(decree, view, inUse, disk, holdings, from.Bool(), ReadSources(ref from), from.Bool());
    }

    public static void WriteSources(ref SpanWriter to, IReadOnlyList<DutySource> sources)
    {
        to.U32((uint)sources.Count);
        foreach (DutySource source in sources)
        {
            to.U64(source.Snapshot);
            to.U16(source.Shard.Value);
            CommandCodec.WriteSilos(ref to, source.Silos);
        }
    }

    public static DutySource[] ReadSources(ref SpanReader from)
    {
        var sources = new DutySource[from.Count(8 + 2 + 1)];
        for (int i = 0; i < sources.Length; i++)
            sources[i] = new DutySource(from.U64(), new ShardId(from.U16()), CommandCodec.ReadSilos(ref from));
        return sources;
    }

    public static string[] ReadProblems(ref SpanReader from)
    {
        string[] problems = new string[from.Count(2)];
        for (int i = 0; i < problems.Length; i++)
            problems[i] = from.String();
        return problems;
    }
}
