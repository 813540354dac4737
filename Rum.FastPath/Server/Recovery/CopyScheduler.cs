using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// Schedules the reads of replicas that are catching up. They wait until clients are served, and then go a few pages at
/// a time, with a poll for clients in between.
/// </summary>
internal sealed unsafe class CopyScheduler(
    PageGate gate,
    Responder responder,
    PageHandler pages,
    PagePool pool,
    ServerPort[] ports,
    EngineState state
)
{
    private readonly BackgroundTurns _copyTurns = new();
    private int _copyPort;

    /// <summary>When reads of silos that learn have their next turn.</summary>
    public long CopiesDueNs => _copyTurns.DueNs;

    public void ClientAsked() => _copyTurns.ClientAsked(state.NowNs);

    public void QueueCopy(ServerPort port, PeerAddress peer, ReadRequest* request)
    {
        if (!port.Copies.TryAdd(request, peer))
            state.Counters.AnswersDropped++;
    }

    /// <summary>Answers a piece of what waits at one port, the ports by turns. Returns whether it did.</summary>
    public bool AnswerCopies()
    {
        for (int i = 0; i < ports.Length; i++)
        {
            ServerPort port = ports[(_copyPort + i) % ports.Length];
            // Whoever was received is answered first, were it in several steps.
            if (port.Copies.Count == 0 || port.HasPendingRead || !port.IsEmpty || port.RxNext < port.RxCount)
                continue;
            int left = _copyTurns.Take(state.NowNs);
            if (left == 0)
                return false;
            _copyPort = port.Index + 1;
            while (left > 0 && port.Copies.Count > 0 && !port.HasPendingRead)
                left -= AnswerCopy(port, left);
            port.Flush();
            return true;
        }
        return false;
    }

    /// <summary>
    /// Answers the front of the first request, at most so many pages, or all that were never written. Returns how many
    /// frames a page long that may be.
    /// </summary>
    private int AnswerCopy(ServerPort port, int pagesMax)
    {
        ReadRequest* request = port.PendingRead;
        (*request, port.PendingPeer) = port.Copies.First;
        // It was judged when it came; there may be another view since.
        PageStatus status = gate.Check(&request->Header);
        if (status != PageStatus.Ok)
        {
            port.Copies.Advance(request->PageCount);
            responder.Refuse(port, port.PendingPeer, &request->Header, status);
            return 1;
        }
        pool.Index.Locate(request->Segment, request->FirstPage, out uint table);
        int unwritten = pool.Tables.CountUnwritten(table, request->FirstPage, request->PageCount);
        request->PageCount = unwritten > 0 ? (ushort)unwritten : (ushort)Math.Min(request->PageCount, pagesMax);
        port.Copies.Advance(request->PageCount);
        pages.Read(port, port.PendingPeer, request);
        return unwritten > 0 ? 1 : request->PageCount;
    }
}
