using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Client;

/// <summary>
/// Finds out whether the path to a silo, or back, silently loses segmented sends, as faulty NIC drivers and tunnels do.
/// Each round sends some path probes as one message and then a control alone, and the silo replies in the same way.
/// Congestion and a small MTU also hit the control, and random loss does not give the same result round after round.
/// </summary>
internal unsafe struct OffloadTrial
{
    private const int Segments = 4,
        SegmentBytes = 512,
        Rounds = 8,
        LossesPerTrial = 4;
    private const long RetryNs = 1_000_000_000,
        VerdictNs = 10_000_000_000;

    // No request has these slots, so ending one withdraws no probe.
    private const uint ControlSlot = uint.MaxValue,
        SegmentSlot = ControlSlot - 1;

    private uint _round;
    private int _arrived,
        _failedRounds,
        _losses;
    private long _nextNs;

    /// <summary>The last verdict: packets must be sent singly.</summary>
    public bool LosesSegments { get; private set; }

    /// <summary>A packet was lost. Now and then that starts a trial, so a lossless path never has one.</summary>
    public void NoteLoss(FrameLink link, PeerAddress silo, long nowNs)
    {
        if (nowNs >= _nextNs && ++_losses % LossesPerTrial == 0)
            SendRound(link, silo, nowNs);
    }

    public void SendRound(FrameLink link, PeerAddress silo, long nowNs)
    {
        if (!link.MakeRoom(Segments + 1))
            return;
        (_round, _arrived, _nextNs) = (_round + 1, 0, nowNs + RetryNs);
        for (int i = 0; i <= Segments; i++)
        {
            var probe = (AnyRequest*)link.Begin(FrameType.Hello);
            (probe->RequestSlot, probe->RequestCounter) = (i == Segments ? ControlSlot : SegmentSlot, _round);
            probe->Header.Flags = i == Segments ? FrameFlags.Unsegmented : FrameFlags.None;
            link.Add(silo, ProbeFrames.Pad(&probe->Header, SegmentBytes));
        }
    }

    /// <summary>Takes the reply to a probe. True: the trial has a verdict.</summary>
    public bool Take(AnyReply* reply, FrameLink link, PeerAddress silo, long nowNs)
    {
        if (reply->RequestCounter != _round)
            return false;
        if (reply->RequestSlot != ControlSlot)
        {
            _arrived++;
            return false;
        }
        // A silo that receives the probes one by one may send a reply or two alone.
        bool failed = _arrived < Segments - 1;
        if (failed && ++_failedRounds < Rounds)
        {
            SendRound(link, silo, nowNs);
            return false;
        }
        (LosesSegments, _failedRounds, _round, _nextNs) = (failed, 0, _round + 1, nowNs + VerdictNs);
        return true;
    }
}
