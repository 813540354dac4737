using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Council;

/// <content>Answers to who only asks. The machine knows no time and no network: how long each silo is silent, and how
/// the council is doing, is added here.</content>
internal sealed partial class Leadership
{
    /// <summary>
    /// Answers a question. Also where the seat's disk fails and nothing can be decided without it: then all that it
    /// knew stays true.
    /// </summary>
    public void Answer(Asked asked)
    {
        seat.Counters.Queries++;
        CouncilMachine machine = seat.Machine;
        if (seat.IsForeign(asked))
        {
            asked.Answer(
                new CouncilAnswer(
                    RumError.SessionExpired,
                    $"the silos now belong to cluster {seat.ClusterId}"
                        + $"{(machine.Generation > 1 ? $", generation {machine.Generation}" : "")}, and this "
                        + $"session belongs to another cluster or predates a restore or recovery. Nothing "
                        + $"was read or changed. Its memory is gone; open a new session.",
                    0,
                    0
                )
            );
            return;
        }
        switch (asked.Request)
        {
            case CommandRequest:
                // It was foreign to what this leader knew before it was confirmed.
                _commands.Add(asked);
                return;
            case CountHeartbeats count:
                asked.Answer(_sessions.StandingsOf(count.Sessions));
                return;
            case ReviewSessions review:
                asked.Answer(_sessions.StandingsOf(review.Claims.Select(static claim => claim.Session)));
                return;
            case RenewLeases renew:
                asked.Answer(_sessions.CountersOf(renew.Sessions));
                return;
            case SiloHeartbeat report:
                _versions.Take(report);
                break;
            case Heartbeat { Status: { } program } heartbeat:
                Usage.Take(heartbeat.Session, program);
                break;
            case NoteProgram note:
                Usage.Take(note.Session, note.Status);
                break;
            case NoteMaps note:
                Usage.Take(note);
                break;
            case NoteSparse note:
                Usage.Take(note);
                break;
            case GetUsage usage:
                Usage.Answer(usage, asked.Answer);
                return;
            case ListSilent list:
                SilentAnswer all = _sessions.ListSilent();
                asked.Answer(all with { Sessions = [.. all.Sessions.Where(it => list.Shows(it.Session.Value))] });
                return;
        }
        CouncilAnswer answer = machine.Query(asked.Request);
        if (asked.Request is SiloHeartbeat beat && answer.Error == RumError.None)
        {
            _silos.TakeHeartbeat(beat);
            Recovery.Hear(beat.Silo, beat.Incarnation);
        }
        if (answer.Error == RumError.SessionExpired)
        {
            SessionId session = asked.Request is GetView get ? get.Session : ((Heartbeat)asked.Request).Session;
            answer = answer with { Message = ends.WhyEnded(session, answer.Message) };
        }
        if (answer is StatusAnswer status)
        {
            ClusterStatus whole = AddKnowledge(status.Status, (Describe)asked.Request);
            answer = status with
            {
                Status = asked.Request.Asker is { } tenant ? machine.LimitTo(tenant, whole) : whole,
            };
        }
        asked.Answer(answer);
    }

    private ClusterStatus AddKnowledge(ClusterStatus status, Describe request)
    {
        long now = seat.NowNs,
            observed = signs.ObservedNs;
        return status with
        {
            Members = [.. status.Members.Select(member => member with { SilentMs = SilentMs(member.Member) })],
            Council = [.. _plan.Followers().Select(one => Describe(one, now))],
            Details = request.WithDetails
                ? new ClusterDetails(seat.Machine.Level)
                {
                    Silos = _versions.OfMembers(),
                    Slow = signs.Slow(seat.Machine.View.Members),
                    Offers = seat.Machine.ReducedOffers,
                    Plane = seat.Machine.Plane,
                    Risks = seat.Machine.AssessLosses(FindAbsences()),
                    Recovery = Recovery.Describe() with { SnapshotProblems = seat.Machine.SnapshotProblems() },
                }
                : ClusterDetails.None,
        };

        long SilentMs(Member member) => (_silos.SilentNs(member, observed) + 999_999) / 1_000_000;
    }

    private Absences FindAbsences()
    {
        long now = seat.NowNs,
            observed = signs.ObservedNs;
        Member[] members = [.. seat.Machine.View.Members.Where(static it => it.State != MemberState.Left)];
        return new Absences(
            members.Where(it => _silos.SilentNs(it, observed) > 0).Select(static it => it.Id).ToHashSet(),
            members.Where(it => _versions.IsStopping(it.Incarnation)).Select(static it => it.Id).ToHashSet(),
            _plan.Followers().Where(it => !Describe(it, now).IsVoting).Select(static it => it.Seat).ToHashSet()
        )
        {
            Dead =
            [
                .. from it in members
                where _silos.SilentNs(it, observed) >= Absences.DeadAfterSeconds * 1e9
                select it.Id,
            ],
        };
    }

    private MissingSilos FindMissing()
    {
        Absences absent = FindAbsences();
        return new MissingSilos(
            [.. absent.Unresponsive.Union(Recovery.Unseen()).OrderBy(static it => it.Value)],
            [.. from it in seat.Machine.CouncilSeats() where absent.NotVoting.Contains(it.Seat) select it.Silo]
        );
    }

    private SeatStatus Describe(CouncilSeat one, long now)
    {
        if (one.Seat == seat.Core.Seat)
        {
            long silentMs = _leads ? 0 : (now - seat.Disk.SinceNs) / 1_000_000;
            return new SeatStatus(one, _leads, silentMs, seat.Core.Chosen) { Trouble = seat.Disk.Why };
        }
        bool known = seat.Core.TryGetPeer(one.Seat, out long heard, out ulong chosen);
        bool unable =
            post.TryGetUnable(one.Seat, out (string Why, long HeardNs) said) && (!known || said.HeardNs > heard);
        long silentFor = (now - (known ? heard : _sinceNs)) / 1_000_000;
        return new SeatStatus(one, false, silentFor, chosen) { Trouble = unable ? said.Why : "" };
    }
}
