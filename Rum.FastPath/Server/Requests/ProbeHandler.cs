using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>Answers hellos and path probes, and counts the programs that report a failed DPDK path here.</summary>
internal sealed unsafe class ProbeHandler(Responder responder, EngineState state)
{
    private const int ProgramsMax = 256;
    private const long RememberNs = 3 * ProbeFrames.NoticeEveryNs;

    private readonly (uint Program, long UntilNs)[] _notices = new (uint, long)[ProgramsMax];

    /// <summary>Programs that have reported lately, up to <see cref="ProgramsMax"/>. Any thread.</summary>
    public int CountFallbacks(long nowNs) => _notices.Count(notice => notice.UntilNs > nowNs);

    public void Handle(ServerPort port, PeerAddress peer, ProbeRequest* probe)
    {
        if (probe->Notice == ProbeFrames.FallbackNotice)
            Remember(probe->ProgramId);
        // Also for an empty probe: the question starts the driver's search for the path's MTU.
        int full = Math.Min(port.Driver.MaxPayloadTo(peer), Layout.PageSize);
        if (!port.MakeRoom(1))
            return;
        FrameHeader* answer = responder.StartAnswer(port, &probe->Header);
        port.Add(peer, ProbeFrames.Pad(answer, probe->Header.Length == 0 ? 0 : full));
    }

    public void AnswerHello(ServerPort port, PeerAddress peer, FrameHeader* request, long usedBytes, Keys.SealRule rule)
    {
        if (!responder.TryStartStatus(port, request, PageStatus.Ok, out FrameHeader* answer))
            return;
        var reply = (HelloReply*)answer;
        reply->WritePagesMax = FrameCodec.WritePagesMax;
        reply->UsedBytes = (ulong)usedBytes;
        reply->SecurityMode = 1 + (ulong)rule;
        port.Add(peer, null);
    }

    private void Remember(uint program)
    {
        int place = 0;
        for (int i = 0; i < ProgramsMax && _notices[place].Program != program; i++)
            if (_notices[i].Program == program || _notices[i].UntilNs < _notices[place].UntilNs)
                place = i;
        _notices[place] = (program, state.NowNs + RememberNs);
    }
}
