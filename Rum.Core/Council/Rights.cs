namespace Rum.Core.Council;

/// <summary>
/// Who may ask what of the council, judged by the silo that a request comes to. Whose segment it is about the state
/// machine judges, which knows them.
/// </summary>
internal static class Rights
{
    /// <summary>Why a request is refused, null where it isn't.</summary>
    public static string? Objection(KeyOwner asker, CouncilRequest request)
    {
        if (asker.IsSilos)
            return null;
        if (IsOfSilos(request))
            return $"{WhatOf(request)} is only for silos: it needs the cluster's root key.";
        if (!asker.IsTenant)
            return null;
        return request switch
        {
            CommandRequest { Command: OpenSession } or Describe or GetServedView or GetSiloFacts or ListGateways =>
                null,
            CommandRequest { Command: CloseSession close } => OfSession(asker, close.Session),
            CommandRequest
            {
                Command: Allocate or Open or Close or Resize or ChargeExtents or Free or CloneCommand or VersionCommand,
                Command.Speaker: { Value: not 0 } speaker
            } => OfSession(asker, speaker),
            Heartbeat beat => OfSession(asker, beat.Session),
            NoteProgram note => OfSession(asker, note.Session),
            GetView view => view.Session.Value == 0 ? null : OfSession(asker, view.Session),
            // By number only: a name may belong to another tenant's segment.
            ShowSegment show when show.Key == UInt128.Zero && asker.MayUse(show.Segment) => null,
            GetLastWriter get when asker.MayUse(get.Segment) => null,
            ListNames list => OfSession(asker, list.Session),
            WatchName watch => OfSession(asker, watch.Session),
            WatchExit watch => OfSession(asker, watch.Session),
            _ => $"{WhatOf(request)} is only for operators, and this is a tenant key. "
                + "Generate an operator key with: rum key operator",
        };
    }

    /// <summary>
    /// The request as it goes on: a session that a tenant's key opens is that tenant's, whatever it says.
    /// </summary>
    public static CouncilRequest As(KeyOwner asker, CouncilRequest request) =>
        request switch
        {
            CommandRequest { Command: OpenSession open } command when asker.IsTenant => command with
            {
                Command = open with { Owner = asker },
            },
            ShowSegment show when !asker.MaySeeNameOf(show.Segment) => show with { WithTags = false },
            _ => request,
        };

    private static string? OfSession(KeyOwner asker, SessionId session) =>
        asker.MaySpeakFor(session) ? null : $"{session} belongs to another tenant.";

    private static bool IsOfSilos(CouncilRequest request) =>
        request switch
        {
            CommandRequest { Carried: true } => true,
            CommandRequest command => command.Command
                is Join
                    or Leave
                    or Dropped
                    or SuspectTogether
                    or Resume
                    or CaughtUp
                    or CaughtUpTogether
                    or OfferSeat
                    or AdmitTenant
                    or ReserveSparse
                    or RelieveSilo
                    or DeclineRepairs
                    or OfferMemory
                    or MembershipCommand
                    or BeginStop
                    or HoldNamedSegments
                    or FailSnapshotPart
                    or ReportSnapshotDisk
                    or ReportSnapshotCopies
                    or CutSnapshot
                    or SavedSnapshot
                    or ReportRecovery
                    or FailRecovery
                    or AbortRecovery
                    or FailSnapshot,
            GetDrops
            or Audit
            or AuditExtents
            or RenewLeases
            or JudgeLeases
            or CountHeartbeats
            or ReviewSessions
            or SiloHeartbeat
            or DoubtSilo
            or NoteSparse
            or NoteMaps
            or GetWritePause
            or GetUpkeep
            or GetNames
            or GetRecoveryDuty
            or GetSnapshotExtras
            or GetSnapshotDuty => true,
            _ => false,
        };

    private static string WhatOf(CouncilRequest request) =>
        (request is CommandRequest command ? command.Command : (object)request).GetType().Name;
}
