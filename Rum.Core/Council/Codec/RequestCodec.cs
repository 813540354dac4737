using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Requests as the payload of a control message. One message is one request and nothing behind it.</summary>
internal static class RequestCodec
{
    /// <summary>No request is longer.</summary>
    public const int BytesMax = 4096;

    private enum Kind : byte
    {
        Command = 1,
        GetView = 2,
        GetDrops = 3,
        Heartbeat = 4,
        SiloHeartbeat = 5,
        Describe = 6,
        ListSegments = 7,
        ShowSegment = 8,
        ListSessions = 9,
        Audit = 10,
        CarriedCommand = 11,
        RenewLeases = 12,
        JudgeLeases = 13,
        AuditExtents = 14,
        DoubtSilo = 15,
        GetViewChange = 16,
        ListSilent = 17,
        GetServedView = 18,
        ListSnapshots = 20,
        GetSnapshotDuty = 21,
        SiloHeartbeatWithFacts = 22,
        DescribeWithDetails = 23,
        ListTenants = 24,
        GetSiloFacts = 25,
        GetClock = 171,
        ReadMembership = 26,
        ListGateways = 27,
        DescribeWithProblems = 28,
        DescribeWithFleet = 110,
        ListSegmentsWithTags = 29,
        ShowSegmentWithTags = 30,
    }

    /// <summary>Writes a request and returns its length; -1 when it doesn't fit.</summary>
    public static int Encode(Span<byte> buffer, CouncilRequest request)
    {
        var to = new SpanWriter(buffer);
        switch (request)
        {
            case CommandRequest it:
                to.U8((byte)(it.Carried ? Kind.CarriedCommand : Kind.Command));
                CommandCodec.WriteId(ref to, it.Id);
                CommandCodec.Write(ref to, it.Command);
                break;
            case GetView { RevokedUpTo: 0 } it:
                to.U8((byte)(it.Changes ? Kind.GetViewChange : Kind.GetView));
                to.U64(it.IfNewerThan);
                to.U64(it.Session.Value);
                break;
            case GetDrops it:
                to.U8((byte)Kind.GetDrops);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U64(it.After);
                break;
            case Heartbeat { Status: null } it:
                to.U8((byte)Kind.Heartbeat);
                to.U64(it.Session.Value);
                break;
            case SiloHeartbeat it:
                to.U8((byte)(it.Facts is null ? Kind.SiloHeartbeat : Kind.SiloHeartbeatWithFacts));
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U64(it.ViewDecree);
                if (it.Facts is not null)
                    DetailsCodec.Write(ref to, it.Facts);
                break;
            case DoubtSilo it:
                to.U8((byte)Kind.DoubtSilo);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                break;
            case Describe { WithFleet: true }:
                to.U8((byte)Kind.DescribeWithFleet);
                break;
            case Describe { WithProblems: true }:
                to.U8((byte)Kind.DescribeWithProblems);
                break;
            case Describe it:
                to.U8((byte)(it.WithDetails ? Kind.DescribeWithDetails : Kind.Describe));
                break;
            case ListSegments { Session.Value: 0 } it:
                to.U8((byte)(it.WithTags ? Kind.ListSegmentsWithTags : Kind.ListSegments));
                to.U64(it.After.Value);
                to.U32((uint)it.Max);
                break;
            case ShowSegment it:
                to.U8((byte)(it.WithTags ? Kind.ShowSegmentWithTags : Kind.ShowSegment));
                to.U128(it.Key);
                to.U64(it.Segment.Value);
                break;
            case ListSessions it:
                to.U8((byte)Kind.ListSessions);
                to.U64(it.After.Value);
                to.U32((uint)it.Max);
                break;
            case Audit it:
                to.U8((byte)Kind.Audit);
                to.U32((uint)it.Segments.Count);
                foreach (SegmentId segment in it.Segments)
                    to.U64(segment.Value);
                break;
            case AuditExtents it:
                to.U8((byte)Kind.AuditExtents);
                to.U32((uint)it.Extents.Count);
                foreach (ExtentId extent in it.Extents)
                {
                    to.U64(extent.Segment.Value);
                    to.U32(extent.Extent);
                }
                break;
            case GetServedView:
                to.U8((byte)Kind.GetServedView);
                break;
            case ListTenants:
                to.U8((byte)Kind.ListTenants);
                break;
            case GetClock:
                to.U8((byte)Kind.GetClock);
                break;
            case GetSiloFacts:
                to.U8((byte)Kind.GetSiloFacts);
                break;
            case ReadMembership:
                to.U8((byte)Kind.ReadMembership);
                break;
            case ListGateways:
                to.U8((byte)Kind.ListGateways);
                break;
            case ListSilent:
                to.U8((byte)Kind.ListSilent);
                break;
            case ListSnapshots:
                to.U8((byte)Kind.ListSnapshots);
                break;
            case GetSnapshotDuty it:
                to.U8((byte)Kind.GetSnapshotDuty);
                to.U64(it.Snapshot);
                to.U16(it.Silo.Value);
                to.U64(it.After.Value);
                break;
            case RenewLeases it:
                to.U8((byte)Kind.RenewLeases);
                to.U32((uint)it.Sessions.Count);
                foreach (SessionId session in it.Sessions)
                    to.U64(session.Value);
                break;
            case JudgeLeases it:
                to.U8((byte)Kind.JudgeLeases);
                to.U32((uint)it.Marks.Count);
                foreach (LeaseMark mark in it.Marks)
                {
                    to.U64(mark.Session.Value);
                    to.U64(mark.Counter);
                }
                break;
            default:
                if (
                    SessionCodec.TryWrite(ref to, request)
                    || UsageCodec.TryWrite(ref to, request)
                    || RecoveryCodec.TryWrite(ref to, request)
                    || NameWatchCodec.TryWrite(ref to, request)
                )
                    break;
                throw new ArgumentException($"{request.GetType().Name} has no encoding.", nameof(request));
        }
        return to.Overflowed ? -1 : to.Length;
    }

    /// <summary>
    /// Reads a request from hostile bytes. <see cref="Expire"/> and <see cref="ChangeCouncil"/> are refused: the leader
    /// proposes them by what it alone knows.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CouncilRequest? request)
    {
        request = null;
        // What is longer would not fit into a decree.
        if (bytes.Length > BytesMax)
            return false;
        var from = new SpanReader(bytes);
        var kind = (Kind)from.U8();
        switch (kind)
        {
            case Kind.Command:
            case Kind.CarriedCommand:
                RequestId id = CommandCodec.ReadId(ref from);
                request = CommandCodec.Read(ref from)
                    is { } command
                        and not (
                            Expire
                            or RevokeSegment
                            or ChangeCouncil
                            or RaiseLevel
                            or BeginRecovery
                            or ExpireStop
                            or ResumeWrites
                        )
                    ? new CommandRequest(id, command) { Carried = kind == Kind.CarriedCommand }
                    : null;
                break;
            case Kind.GetView:
            case Kind.GetViewChange:
                request = new GetView(from.U64(), new SessionId(from.U64())) { Changes = kind == Kind.GetViewChange };
                break;
            case Kind.GetDrops:
                request = new GetDrops(new SiloId(from.U16()), new Incarnation(from.U64()), from.U64());
                break;
            case Kind.Heartbeat:
                request = new Heartbeat(new SessionId(from.U64()));
                break;
            case Kind.SiloHeartbeat:
            case Kind.SiloHeartbeatWithFacts:
                request = new SiloHeartbeat(new SiloId(from.U16()), new Incarnation(from.U64()), from.U64())
                {
                    Facts = kind == Kind.SiloHeartbeat ? null : DetailsCodec.ReadFacts(ref from),
                };
                break;
            case Kind.DoubtSilo:
                request = new DoubtSilo(new SiloId(from.U16()), new Incarnation(from.U64()));
                break;
            case Kind.Describe:
            case Kind.DescribeWithDetails:
            case Kind.DescribeWithProblems:
            case Kind.DescribeWithFleet:
                request = new Describe
                {
                    WithDetails = kind != Kind.Describe,
                    OmitsProblems = kind == Kind.DescribeWithDetails,
                    OmitsFleet = kind == Kind.DescribeWithProblems,
                };
                break;
            case Kind.ListSegments:
            case Kind.ListSegmentsWithTags:
                request = new ListSegments(new SegmentId(from.U64()), (int)from.U32())
                {
                    WithTags = kind != Kind.ListSegments,
                };
                break;
            case Kind.ShowSegment:
            case Kind.ShowSegmentWithTags:
                request = new ShowSegment(from.U128(), new SegmentId(from.U64()))
                {
                    WithTags = kind != Kind.ShowSegment,
                };
                break;
            case Kind.ListSessions:
                request = new ListSessions(new SessionId(from.U64()), (int)from.U32());
                break;
            case Kind.Audit:
                var segments = new SegmentId[from.Count(sizeof(ulong))];
                for (int i = 0; i < segments.Length; i++)
                    segments[i] = new SegmentId(from.U64());
                request = new Audit(segments);
                break;
            case Kind.AuditExtents:
                var extents = new ExtentId[from.Count(sizeof(ulong) + sizeof(uint))];
                for (int i = 0; i < extents.Length; i++)
                    extents[i] = new ExtentId(new SegmentId(from.U64()), from.U32());
                request = new AuditExtents(extents);
                break;
            case Kind.GetServedView:
                request = new GetServedView();
                break;
            case Kind.ListTenants:
                request = new ListTenants();
                break;
            case Kind.GetClock:
                request = new GetClock();
                break;
            case Kind.GetSiloFacts:
                request = new GetSiloFacts();
                break;
            case Kind.ReadMembership:
                request = new ReadMembership();
                break;
            case Kind.ListGateways:
                request = new ListGateways();
                break;
            case Kind.ListSilent:
                request = new ListSilent();
                break;
            case Kind.ListSnapshots:
                request = new ListSnapshots();
                break;
            case Kind.GetSnapshotDuty:
                request = new GetSnapshotDuty(from.U64(), new SiloId(from.U16()), new SegmentId(from.U64()));
                break;
            case Kind.RenewLeases:
                var sessions = new SessionId[LeaseCount(ref from, 8)];
                for (int i = 0; i < sessions.Length; i++)
                    sessions[i] = new SessionId(from.U64());
                request = new RenewLeases(sessions);
                break;
            case Kind.JudgeLeases:
                var marks = new LeaseMark[LeaseCount(ref from, 16)];
                for (int i = 0; i < marks.Length; i++)
                    marks[i] = new LeaseMark(new SessionId(from.U64()), from.U64());
                request = new JudgeLeases(marks);
                break;
            default:
                request = SessionCodec.Read((byte)kind, ref from)
                    ?? UsageCodec.Read((byte)kind, ref from)
                    ?? RecoveryCodec.ReadRequest((byte)kind, ref from)
                    ?? NameWatchCodec.Read((byte)kind, ref from);
                break;
        }
        if (from.Failed || from.Remaining != 0)
            request = null;
        return request is not null;
    }

    internal static int LeaseCount(ref SpanReader from, int bytesEach)
    {
        int count = from.Count(bytesEach);
        if (count <= LeaseMark.BatchMax)
            return count;
        from.Fail();
        return 0;
    }
}
