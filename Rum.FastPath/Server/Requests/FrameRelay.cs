using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// Frames between a client and a silo that can't reach each other. Passed on as they are, but for the flag that says
/// so: who asked for it, and who answers, judge them as if they had come directly. A frame that comes in leaves at most
/// once, to a silo of the view or to whoever asked; what was passed on once never is again.
/// </summary>
internal sealed unsafe class FrameRelay(ServerPort[] ports, int pagesPerMs)
{
    // Of the pages that a client may have outstanding at its silo: they take room in this silo's queues too.
    private const ushort CreditsMax = 32;

    private readonly RelayRoutes _routes = new();
    private long _allowance,
        _allowedNs;

    /// <summary>Passes a frame on that is marked for it. False: it is for this silo itself.</summary>
    public bool PassesOn(
        ServerPort port,
        in RxFrame frame,
        FrameHeader* header,
        ulong own,
        ServerView? view,
        long nowNs,
        ref PageServerCounters counters
    )
    {
        bool relayed = (header->Flags & FrameFlags.Relayed) != 0;
        if ((header->Type & FrameType.Answer) == 0)
        {
            if (relayed || header->Incarnation == own)
                return false;
            if (PassRequest(port, frame, header, view, nowNs))
                counters.RequestsRelayed++;
            else
                counters.RelaysDropped++;
        }
        else
        {
            if (!relayed)
                return false;
            if (PassAnswer(frame, header))
                counters.AnswersRelayed++;
            else
                counters.RelaysDropped++;
        }
        return true;
    }

    private bool PassRequest(ServerPort port, in RxFrame frame, FrameHeader* header, ServerView? view, long nowNs)
    {
        if (
            header->Type
            is not (FrameType.Read or FrameType.Write or FrameType.Trim or FrameType.Fence or FrameType.ListPages)
        )
            return false;
        // What a read brings back comes through here too.
        int pages = header->Type == FrameType.Read ? ((ReadRequest*)header)->PageCount : 1;
        if (
            pages > FrameCodec.ReadPagesMax
            || view == null
            || !view.TryFind(header->Incarnation, out PeerAddress silo)
            || !MayPass(pages, nowNs)
        )
            return false;
        _routes.Open(header->Session, port.Index, frame.Peer, nowNs);
        header->Flags = (header->Flags & ~FrameFlags.Relay) | FrameFlags.Relayed;
        return Pass(ports[0], silo, frame, header);
    }

    private bool PassAnswer(in RxFrame frame, FrameHeader* header)
    {
        if (header->Type is not (>= FrameType.ReadAnswer and <= FrameType.FenceAnswer or FrameType.ListPagesAnswer))
            return false;
        if (!_routes.TryFind(header->Session, out int port, out PeerAddress client))
            return false;
        var reply = (AnyReply*)header;
        reply->Credits = Math.Min(reply->Credits, CreditsMax);
        return Pass(ports[port], client, frame, header);
    }

    private bool MayPass(int pages, long nowNs)
    {
        long passedNs = Math.Min(nowNs - _allowedNs, 4_000_000),
            more = passedNs * pagesPerMs / 1_000_000;
        if (more > 0)
        {
            _allowedNs = nowNs;
            _allowance = Math.Min(_allowance + more, 4L * pagesPerMs);
        }
        if (_allowance < pages)
            return false;
        _allowance -= pages;
        return true;
    }

    /// <summary>
    /// Sends a received frame. A page that came whole is cut where the way on takes shorter frames; other fragments
    /// than that can't be made. False: it is dropped, and asked for again.
    /// </summary>
    private static bool Pass(ServerPort to, PeerAddress peer, in RxFrame frame, FrameHeader* header)
    {
        int length = header->Length,
            most = to.Driver.MaxPayloadTo(peer),
            parts = FrameCodec.FragmentsFor(length, most);
        if (parts > 1 && (header->FragmentCount > 1 || header->Type is not (FrameType.Write or FrameType.ReadAnswer)))
            return false;
        if (!to.MakeRoom(parts))
            return false;
        byte* payload = length == 0 ? null : to.Keep(frame.Payload, length);
        for (int i = 0; i < parts; i++)
        {
            FrameHeader* next = to.Begin(header);
            int offset = i * most;
            if (parts > 1)
                FrameCodec.SetFragment(next, length, most, i);
            // Without it nobody would say that a write is there already.
            if (parts > 1 && i == parts - 1 && header->Type == FrameType.Write)
                next->Flags |= FrameFlags.Report;
            to.Add(peer, payload == null ? null : payload + offset);
        }
        return true;
    }
}
