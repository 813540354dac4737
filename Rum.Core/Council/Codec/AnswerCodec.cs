using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Answers as the payload of a control message. One message is one answer and nothing behind it.</summary>
internal static partial class AnswerCodec
{
    /// <summary>
    /// No answer is longer: room for a view of 65,535 members and 65,536 shards, or for their status.
    /// </summary>
    public const int BytesMax = 16 << 20;

    private enum Kind : byte
    {
        Plain = 1,
        Command = 2,
        View = 3,
        Drops = 4,
        SiloHeartbeat = 5,
        Status = 6,
        Segments = 7,
        Segment = 8,
        Sessions = 9,
        Leases = 10,
        Silent = 11,
        Usage = 12,
        Snapshots = 20,
        SnapshotDuty = 21,
        StatusWithDetails = 22,
        SiloHeartbeatWithNews = 23,
        Tenants = 24,
        SiloFacts = 25,
        Clock = 171,
        Membership = 26,
        Gateways = 27,
        Standings = 70,
        Revoked = 71,
        Names = 80,
    }

    /// <summary>Writes an answer and returns its length; -1 when it doesn't fit.</summary>
    public static int Encode(Span<byte> buffer, CouncilAnswer answer)
    {
        var to = new SpanWriter(buffer);
        to.U8((byte)KindOf(answer));
        to.U16((ushort)answer.Error);
        to.String(answer.Message);
        to.U64(answer.Decree);
        to.U64(answer.ViewDecree);
        switch (answer)
        {
            case CommandAnswer it:
                ResultCodec.Write(ref to, it.Result);
                break;
            case ViewAnswer it:
                to.U8(
                    (byte)(
                        it.View is not null ? 1
                        : it.Change is not null ? 2
                        : 0
                    )
                );
                if (it.View is not null)
                    ViewCodec.Write(ref to, it.View);
                else if (it.Change is not null)
                    ViewCodec.WriteChange(ref to, it.Change);
                break;
            case DropsAnswer it:
                to.U32((uint)it.Drops.Count);
                foreach (Drop drop in it.Drops)
                    WriteDrop(ref to, drop);
                to.Bool(it.More);
                break;
            case ClockAnswer it:
                it.Reading.Write(ref to);
                break;
            case SiloFactsAnswer it:
                DetailsCodec.Write(ref to, it.Facts);
                break;
            case MembershipAnswer it:
                to.U32((uint)it.Version);
                PlaneCodec.WriteRows(ref to, it.Rows);
                break;
            case UsageAnswer it:
                to.U32((uint)it.Json.Length);
                to.Raw(it.Json);
                break;
            case GatewaysAnswer it:
                to.Strings(it.Gateways);
                break;
            case NamesAnswer it:
                NameWatchCodec.Write(ref to, it);
                break;
            case TenantsAnswer it:
                to.U64(it.ChangedIn);
                TenantCodec.Write(ref to, it.Tenants);
                break;
            case SiloHeartbeatAnswer it:
                if (it.News is not null)
                    DetailsCodec.Write(ref to, it.News);
                to.U64(it.LastDrop);
                to.U64(it.SnapshotsDecree);
                to.I64(it.Charged);
                // Only where something was decreed: silos of before read all other answers.
                if (it.Security != SecurityRule.AsStarted)
                    to.U8((byte)it.Security);
                break;
            case StatusAnswer it:
                if (it.Status.Details is not null)
                    DetailsCodec.Write(ref to, it.Status.Details);
                WriteStatus(ref to, it.Status);
                break;
            case SegmentsAnswer it:
                to.U32((uint)it.Segments.Count);
                foreach (SegmentInfo info in it.Segments)
                    WriteInfo(ref to, info);
                to.Bool(it.More);
                WriteTags(ref to, it.Segments);
                break;
            case SegmentAnswer it:
                to.Bool(it.Details is not null);
                if (it.Details is not null)
                    WriteDetails(ref to, it.Details);
                break;
            case SessionsAnswer it:
                to.U32((uint)it.Sessions.Count);
                foreach (SessionInfo info in it.Sessions)
                    WriteSession(ref to, info);
                to.Bool(it.More);
                break;
            case SnapshotsAnswer it:
                to.U32((uint)it.Snapshots.Count);
                foreach (SnapshotInfo info in it.Snapshots)
                    SnapshotCodec.WriteInfo(ref to, info);
                break;
            case SnapshotDutyAnswer it:
                SnapshotCodec.WriteSegments(ref to, it.Segments);
                to.Bool(it.More);
                SnapshotCodec.WriteShards(ref to, it.Shards);
                SnapshotCodec.WriteShards(ref to, it.Lost);
                // Only at feature level 2, so older silos never receive them.
                if (TagCodec.HasTags(it.Segments))
                    TagCodec.Write(ref to, it.Segments);
                break;
            case StandingsAnswer it:
                SessionCodec.Write(ref to, it);
                break;
            case RevokedAnswer it:
                RecoveryCodec.WriteNumbers(ref to, [.. it.Segments.Select(static id => id.Value)]);
                break;
            case LeasesAnswer it:
                to.U32((uint)it.Counters.Count);
                foreach (ulong counter in it.Counters)
                    to.U64(counter);
                break;
            case SilentAnswer it:
                to.I64(it.GraceMs);
                to.U32((uint)it.Sessions.Count);
                foreach (SilentSession session in it.Sessions)
                {
                    to.U64(session.Session.Value);
                    to.I64(session.SilentMs);
                    to.I64(session.Bytes);
                }
                break;
            default:
                RecoveryAnswerCodec.Write(ref to, answer);
                break;
        }
        return to.Overflowed ? -1 : to.Length;
    }

    private static Kind KindOf(CouncilAnswer answer) =>
        answer switch
        {
            CommandAnswer => Kind.Command,
            ViewAnswer => Kind.View,
            DropsAnswer => Kind.Drops,
            SiloHeartbeatAnswer it => it.News is null ? Kind.SiloHeartbeat : Kind.SiloHeartbeatWithNews,
            NamesAnswer => Kind.Names,
            TenantsAnswer => Kind.Tenants,
            MembershipAnswer => Kind.Membership,
            GatewaysAnswer => Kind.Gateways,
            UsageAnswer => Kind.Usage,
            SiloFactsAnswer => Kind.SiloFacts,
            ClockAnswer => Kind.Clock,
            StatusAnswer it => it.Status.Details is null ? Kind.Status : Kind.StatusWithDetails,
            SegmentsAnswer => Kind.Segments,
            SegmentAnswer => Kind.Segment,
            SessionsAnswer => Kind.Sessions,
            StandingsAnswer => Kind.Standings,
            RevokedAnswer => Kind.Revoked,
            LeasesAnswer => Kind.Leases,
            SilentAnswer => Kind.Silent,
            SnapshotsAnswer => Kind.Snapshots,
            SnapshotDutyAnswer => Kind.SnapshotDuty,
            _ => RecoveryAnswerCodec.KindOf(answer) is > 0 and byte kind ? (Kind)kind : Kind.Plain,
        };

    /// <summary>Reads an answer from hostile bytes.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CouncilAnswer? answer)
    {
        var from = new SpanReader(bytes);
        answer = Read(ref from);
        if (from.Failed || from.Remaining != 0)
            answer = null;
        return answer is not null;
    }

    private static CouncilAnswer? Read(ref SpanReader from)
    {
        var kind = (Kind)from.U8();
        var error = (RumError)from.U16();
        string message = from.String();
        ulong decree = from.U64(),
            view = from.U64();
        switch (kind)
        {
            case Kind.Plain:
                return new CouncilAnswer(error, message, decree, view);
            case Kind.Command:
                return ResultCodec.Read(ref from) is { } result
                    ? new CommandAnswer(error, message, decree, view, result)
                    : null;
            case Kind.View:
                int told = from.UpTo(2);
                return new ViewAnswer(error, message, decree, view, told == 1 ? ViewCodec.Read(ref from) : null)
                {
                    Change = told == 2 ? ViewCodec.ReadChange(ref from) : null,
                };
            case Kind.Drops:
                var drops = new Drop[from.Count(DropBytes)];
                for (int i = 0; i < drops.Length; i++)
                    drops[i] = ReadDrop(ref from);
                return new DropsAnswer(error, message, decree, view, drops, from.Bool());
            case Kind.Clock:
                return new ClockAnswer(ClockReading.Read(ref from));
            case Kind.SiloFacts:
                return new SiloFactsAnswer(error, message, decree, view, DetailsCodec.ReadFacts(ref from));
            case Kind.Membership:
                return new MembershipAnswer(decree, view, (int)from.U32(), PlaneCodec.ReadRows(ref from));
            case Kind.Usage:
                return new UsageAnswer(decree, view, from.Raw(from.Count(1)).ToArray());
            case Kind.Gateways:
                return new GatewaysAnswer(decree, view, PlaneCodec.ReadGateways(ref from));
            case Kind.Names:
                return NameWatchCodec.ReadAnswer(decree, view, ref from);
            case Kind.Tenants:
                return new TenantsAnswer(error, message, decree, view, from.U64(), TenantCodec.Read(ref from));
            case Kind.SiloHeartbeat:
            case Kind.SiloHeartbeatWithNews:
                SiloNews? news = kind == Kind.SiloHeartbeat ? null : DetailsCodec.ReadNews(ref from);
                return new SiloHeartbeatAnswer(error, message, decree, view, from.U64())
                {
                    News = news,
                    SnapshotsDecree = from.U64(),
                    Charged = from.I64(),
                    Security = from.Remaining > 0 ? ReadSecurity(ref from) : default,
                };
            case Kind.Status:
            case Kind.StatusWithDetails:
                ClusterDetails? details = kind == Kind.Status ? null : DetailsCodec.ReadDetails(ref from);
                return ReadStatus(ref from) is { } status
                    ? new StatusAnswer(
                        error,
                        message,
                        decree,
                        view,
                        OfferCodec.Attach(status with { Details = details })
                    )
                    : null;
            case Kind.Segments:
                var segments = new SegmentInfo[from.Count(InfoBytes)];
                for (int i = 0; i < segments.Length; i++)
                    segments[i] = ReadInfo(ref from);
                bool more = from.Bool();
                return new SegmentsAnswer(error, message, decree, view, ReadTags(ref from, segments), more);
            case Kind.Segment:
                return new SegmentAnswer(error, message, decree, view, from.Bool() ? ReadDetails(ref from) : null);
            case Kind.Sessions:
                var sessions = new SessionInfo[from.Count(SessionBytesMin)];
                for (int i = 0; i < sessions.Length; i++)
                    sessions[i] = ReadSession(ref from);
                return new SessionsAnswer(error, message, decree, view, sessions, from.Bool());
            case Kind.Snapshots:
                var snapshots = new SnapshotInfo[from.Count(SnapshotCodec.InfoBytesMin)];
                for (int i = 0; i < snapshots.Length; i++)
                    snapshots[i] = SnapshotCodec.ReadInfo(ref from);
                return new SnapshotsAnswer(error, message, decree, view, snapshots);
            case Kind.SnapshotDuty:
                var duty = new SnapshotDutyAnswer(
                    error,
                    message,
                    decree,
                    view,
                    SnapshotCodec.ReadSegments(ref from),
                    from.Bool(),
                    SnapshotCodec.ReadShards(ref from),
                    SnapshotCodec.ReadShards(ref from)
                );
                return from.Remaining > 0 ? duty with { Segments = TagCodec.Read(ref from, duty.Segments) } : duty;
            case Kind.Standings:
                return SessionCodec.ReadAnswer(decree, view, ref from);
            case Kind.Revoked:
                return new RevokedAnswer(decree, view, RecoveryCodec.ReadSegments(ref from));
            case Kind.Leases:
                ulong[] counters = new ulong[from.Count(8)];
                for (int i = 0; i < counters.Length; i++)
                    counters[i] = from.U64();
                return new LeasesAnswer(error, message, decree, view, counters);
            case Kind.Silent:
                long grace = from.I64();
                var silent = new SilentSession[from.Count(24)];
                for (int i = 0; i < silent.Length; i++)
                    silent[i] = new SilentSession(new SessionId(from.U64()), from.I64(), from.I64());
                return new SilentAnswer(error, message, decree, view, silent, grace);
            default:
                return RecoveryAnswerCodec.Read((byte)kind, decree, view, ref from);
        }
    }
}
