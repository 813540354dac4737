using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>
/// Commands as bytes: a kind, then the fields in the order of the record. The same form on the wire and in the log, so
/// a kind's number and fields never change; a new field makes a new kind. Readers believe nothing: what is wrong makes
/// <see cref="SpanReader.Failed"/>.
/// </summary>
internal static partial class CommandCodec
{
    private enum Kind : byte
    {
        Join = 1,
        Leave = 2,
        Dropped = 3,
        OpenSession = 4,
        CloseSession = 5,
        Expire = 6,
        Allocate = 7,
        Open = 8,
        Close = 9,
        Resize = 10,
        ChargeExtents = 11,
        Free = 12,
        Suspect = 13,
        Resume = 14,
        Drain = 15,
        CaughtUp = 16,
        Configure = 17,
        SuspectTogether = 18,
        OpenOwnedSession = 19,
        SetQuota = 20,
        Secure = 21,
        RaiseLevel = 22,
        AdmitTenant = 23,
        BindTenant = 24,
        RevokeTenantKeys = 25,
        ImportTenants = 26,
        PermitStop = 27,
        PermitAllStops = 28,
        ExpireStop = 29,
        ReserveSparse = 30,
        SetPlane = 31,
        PutMembershipRow = 32,
        TouchMembershipRow = 33,
        RemoveMembershipRows = 34,
        BeginClone = 35,
        CommitClone = 36,
        OfferSeat = 40,
        ChangeCouncil = 41,
        LimitCouncil = 42,
        LimitSilo = 43,
        OfferMemory = 44,
        RelieveSilo = 46,
        CaughtUpTogether = 47,
        RevokeSegment = 52,
        ForceCloseSession = 53,
        DeclineRepairs = 56,
        BypassSilo = 57,
        BeginSnapshot = 60,
        CutSnapshot = 61,
        SavedSnapshot = 62,
        FailSnapshot = 63,
        DeleteSnapshot = 64,
        BeginRestore = 65,
        OpenRestore = 66,
        RestoreSegment = 67,
        ReportRestore = 68,
        CommitRestore = 69,
        RestoreOwnedSegment = 70,
        FreeForRestore = 88,

        // A tag, followed by the command that has it.
        Tagged = 90,
    }

    /// <summary>Writes a command.</summary>
    public static void Write(ref SpanWriter to, Command command)
    {
        if (command.Tag is not null)
        {
            to.U8((byte)Kind.Tagged);
            TagCodec.Write(ref to, command.Tag);
        }
        switch (command)
        {
            case Join it:
                to.U8((byte)Kind.Join);
                ViewCodec.WriteMember(ref to, it.Silo);
                break;
            case Leave it:
                to.U8((byte)Kind.Leave);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                break;
            case Dropped it:
                to.U8((byte)Kind.Dropped);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U64(it.UpTo);
                break;
            case Suspect it:
                to.U8((byte)Kind.Suspect);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                break;
            case SuspectTogether it:
                to.U8((byte)Kind.SuspectTogether);
                to.U32((uint)it.Silos.Count);
                foreach (SiloLife silo in it.Silos)
                {
                    to.U16(silo.Silo.Value);
                    to.U64(silo.Incarnation.Value);
                }
                break;
            case Resume it:
                to.U8((byte)Kind.Resume);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                break;
            case Drain it:
                to.U8((byte)Kind.Drain);
                to.U16(it.Silo.Value);
                to.Bool(it.On);
                break;
            case CaughtUp it:
                to.U8((byte)Kind.CaughtUp);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U16(it.Shard.Value);
                to.U32(it.Epoch);
                break;
            case Configure it:
                to.U8((byte)Kind.Configure);
                CopiesCodec.Write(ref to, it.Copies, it.AcrossRacks);
                break;
            case Secure it:
                to.U8((byte)Kind.Secure);
                to.U8((byte)it.Rule);
                break;
            case RaiseLevel it:
                to.U8((byte)Kind.RaiseLevel);
                to.U8((byte)it.Level);
                break;
            case SetQuota it:
                to.U8((byte)Kind.SetQuota);
                to.String(it.Tenant);
                QuotaCodec.Write(ref to, it.Limits);
                break;
            case OpenSession it:
                to.U8((byte)(it.Owner.IsTenant ? Kind.OpenOwnedSession : Kind.OpenSession));
                to.U128(it.Nonce);
                to.String(it.Tenant);
                to.String(it.ClientName);
                to.U32((uint)it.LeaseMs);
                if (it.Owner.IsTenant)
                    to.U32(it.Owner.Value);
                break;
            case CloseSession it:
                to.U8((byte)(it.IsForced ? Kind.ForceCloseSession : Kind.CloseSession));
                to.U64(it.Session.Value);
                break;
            case RevokeSegment it:
                to.U8((byte)Kind.RevokeSegment);
                to.U64(it.Holder.Value);
                to.U64(it.Segment.Value);
                break;
            case Expire it:
                to.U8((byte)Kind.Expire);
                to.U64(it.Session.Value);
                to.U64(it.RenewalCounter);
                break;
            case OfferSeat it:
                to.U8((byte)Kind.OfferSeat);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U64(it.Seat);
                break;
            case ChangeCouncil it:
                to.U8((byte)Kind.ChangeCouncil);
                to.U64(it.Since);
                RecoveryCodec.WriteNumbers(ref to, it.Seats);
                break;
            case LimitCouncil it:
                to.U8((byte)Kind.LimitCouncil);
                to.U8((byte)it.Seats);
                break;
            case TenantCommand or StopCommand or ReserveSparse or SetPlane or MembershipCommand or CloneCommand:
                WriteLevelOneCommand(ref to, command);
                break;
            case CaughtUpTogether it:
                to.U8((byte)Kind.CaughtUpTogether);
                CatchUpCodec.Write(ref to, it);
                break;
            case DeclineRepairs it:
                to.U8((byte)Kind.DeclineRepairs);
                RecoveryCodec.Write(ref to, it.Silo);
                to.U64(it.Sequence);
                to.Bool(it.On);
                break;
            case BypassSilo it:
                to.U8((byte)Kind.BypassSilo);
                to.U16(it.Silo.Value);
                break;
            case LimitSilo it:
                to.U8((byte)Kind.LimitSilo);
                to.U16(it.Silo.Value);
                to.I64(it.Bytes);
                break;
            case OfferMemory it:
                to.U8((byte)Kind.OfferMemory);
                RecoveryCodec.Write(ref to, it.Silo);
                to.I64(it.Spare);
                to.Bool(it.IsStuck);
                break;
            case RelieveSilo it:
                to.U8((byte)Kind.RelieveSilo);
                ReliefCodec.Write(ref to, it);
                break;
            case RecoveryCommand it:
                RecoveryCodec.Write(ref to, it);
                break;
            case VersionCommand it:
                VersionCodec.Write(ref to, it);
                break;
            case SnapshotCommand it:
                WriteSnapshotCommand(ref to, it);
                break;
            default:
                WriteSegmentCommand(ref to, command);
                break;
        }
    }

    private static void WriteSegmentCommand(ref SpanWriter to, Command command)
    {
        switch (command)
        {
            case Allocate it:
                to.U8((byte)Kind.Allocate);
                WriteAllocate(ref to, it);
                break;
            case Open it:
                to.U8((byte)Kind.Open);
                to.U64(it.Session.Value);
                to.U128(it.Key);
                to.U8((byte)it.Mode);
                break;
            case Close it:
                to.U8((byte)Kind.Close);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                break;
            case Resize it:
                to.U8((byte)Kind.Resize);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                to.I64(it.Size);
                break;
            case ChargeExtents it:
                to.U8((byte)Kind.ChargeExtents);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                to.I64(it.FirstExtent);
                to.U32((uint)it.Count);
                to.Bool(it.Charged);
                break;
            case Free it:
                to.U8((byte)Kind.Free);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                to.U128(it.Key);
                break;
            default:
                throw new ArgumentException($"{command.GetType().Name} has no encoding.", nameof(command));
        }
    }

    private static void WriteAllocate(ref SpanWriter to, Allocate allocate)
    {
        to.U64(allocate.Session.Value);
        to.U128(allocate.Key);
        to.I64(allocate.Size);
        to.U8(allocate.Copies);
        to.U16((ushort)allocate.Flags);
        WriteSilos(ref to, allocate.Silos);
    }

    private static void WriteSnapshotCommand(ref SpanWriter to, SnapshotCommand command)
    {
        switch (command)
        {
            case BeginSnapshot it:
                to.U8((byte)Kind.BeginSnapshot);
                to.String(it.Name);
                to.I64(it.TimeMs);
                break;
            case CutSnapshot it:
                to.U8((byte)Kind.CutSnapshot);
                to.U64(it.Snapshot);
                to.U64(it.Cut);
                to.U64(it.AsOf);
                to.U64(it.ViewDecree);
                to.U32(it.HeldUs);
                break;
            case SavedSnapshot it:
                to.U8((byte)Kind.SavedSnapshot);
                to.U64(it.Snapshot);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.I64(it.Pages);
                to.I64(it.Bytes);
                break;
            case FailSnapshot it:
                to.U8((byte)Kind.FailSnapshot);
                to.U64(it.Snapshot);
                to.String(it.Reason);
                break;
            case DeleteSnapshot it:
                to.U8((byte)Kind.DeleteSnapshot);
                to.U64(it.Snapshot);
                break;
            case BeginRestore it:
                to.U8((byte)Kind.BeginRestore);
                to.Bool(it.GiveUp);
                to.U32(it.Before);
                break;
            case OpenRestore it:
                to.U8((byte)Kind.OpenRestore);
                to.U64(it.Session.Value);
                to.String(it.Snapshot);
                to.I64(it.TimeMs);
                to.Bool(it.Replaces);
                break;
            case RestoreSegment it:
                to.U8((byte)(it.Owner.IsTenant ? Kind.RestoreOwnedSegment : Kind.RestoreSegment));
                WriteAllocate(ref to, it.Segment);
                if (it.Owner.IsTenant)
                    to.U32(it.Owner.Value);
                break;
            case ReportRestore it:
                to.U8((byte)Kind.ReportRestore);
                to.U64(it.Session.Value);
                to.U8(it.Percent);
                break;
            case FreeForRestore it:
                to.U8((byte)Kind.FreeForRestore);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                break;
            case CommitRestore it:
                to.U8((byte)Kind.CommitRestore);
                to.U64(it.Session.Value);
                break;
        }
    }

    /// <summary>Writes what the log keeps of a command.</summary>
    public static void Write(ref SpanWriter to, Proposal proposal)
    {
        WriteId(ref to, proposal.Request);
        Write(ref to, proposal.Command);
    }

    /// <summary>Reads what the log keeps of a command; null when the bytes are none.</summary>
    public static Proposal? ReadProposal(ref SpanReader from)
    {
        RequestId id = ReadId(ref from);
        return Read(ref from) is { } command ? new Proposal(id, command) : null;
    }

    internal static void WriteSilos(ref SpanWriter to, SiloSet silos)
    {
        to.U8((byte)silos.Count);
        for (int i = 0; i < silos.Count; i++)
            to.U16(silos[i].Value);
    }

    internal static SiloSet ReadSilos(ref SpanReader from)
    {
        int count = from.UpTo(SiloSet.Max);
        Span<SiloId> silos = stackalloc SiloId[SiloSet.Max];
        for (int i = 0; i < count; i++)
            silos[i] = new SiloId(from.U16());
        SiloSet set = SiloSet.Of(silos[..count]);
        if (set.Count != count || !set.IsSound)
            from.Fail();
        return set;
    }

    internal static void WriteId(ref SpanWriter to, RequestId id)
    {
        to.U64(id.Session.Value);
        to.U32(id.Slot);
        to.U32(id.Counter);
    }

    internal static RequestId ReadId(ref SpanReader from) => new(new SessionId(from.U64()), from.U32(), from.U32());
}
