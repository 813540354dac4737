using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Council;

/// <summary>
/// Not leading the council, from the start, a dismissal or the failure of the disk until the seat leads: who asks is
/// sent to the leader. Its votes are the log's (<see cref="PaxosMember"/>). Whoever has the turn.
/// </summary>
internal sealed class Following(SeatState seat, SeatPost post)
{
    // So long who asks a silent seat waits, as for the next leader. Then he is told, but for programs' commands that
    // others may carry out yet.
    private const long BriefNs = 2_000_000_000;

    // A silent seat's log hears nothing, so it notes itself who writes like a leader.
    private (ulong Seat, long HeardNs) _leader;

    /// <summary>
    /// What it knew when its disk failed while it led, if it was the whole council: nothing can be decided without it,
    /// so that stays true until it leads again.
    /// </summary>
    public (Leadership Leadership, CouncilMachine Machine)? LastLed { get; init; }

    /// <summary>Names the leader, as far as the log knows of one.</summary>
    public CouncilAnswer Referral
    {
        get
        {
            ulong leader = seat.Core.Leader;
            return Refusal(RumError.NotLeader, leader == 0 || leader == seat.Core.Seat ? "" : post.AddressOf(leader));
        }
    }

    /// <summary>Answers what was asked.</summary>
    public void Take(List<Asked> round)
    {
        if (round.Count == 0)
            return;
        CouncilAnswer answer = Referral;
        foreach (Asked asked in round)
            asked.Answer(answer);
    }

    /// <summary>Answers letters and requests while the disk can't be written: the seat promises nothing.</summary>
    public void TakeInSilence(List<PaxosEnvelope> mail, List<Asked> round)
    {
        foreach (PaxosEnvelope letter in mail)
        {
            if (letter.Message is not LeaderMessage or Prepare)
                continue;
            post.NoteSender(letter);
            _leader = (letter.From, seat.NowNs);
            post.Send(letter.From, new Unable(seat.Disk.Why));
        }
        foreach (Asked asked in round)
            AnswerInSilence(asked);
    }

    private void AnswerInSilence(Asked asked)
    {
        long now = seat.NowNs;
        bool reads = asked.Request is not (CommandRequest or RenewLeases or CountHeartbeats or ReviewSessions);
        bool nobodyElseCan = asked.Request is Describe || (asked.Request is CommandRequest && seat.IsOnlySeat);
        if (LastLed is { } led && (reads || seat.IsForeign(asked)))
            led.Leadership.Answer(asked);
        else if (_leader.Seat != 0 && now - _leader.HeardNs < BriefNs)
            asked.Answer(Refusal(RumError.NotLeader, post.AddressOf(_leader.Seat)));
        else if (nobodyElseCan && now - seat.Disk.SinceNs >= BriefNs)
            asked.Answer(Refusal(RumError.Unavailable, $"the council cannot commit anything now: {seat.Disk.Why}"));
        else
            asked.Answer(Refusal(RumError.NotLeader, ""));
    }

    private CouncilAnswer Refusal(RumError error, string text) =>
        new(error, text, seat.Machine.Decree, seat.Machine.ViewDecree);
}
