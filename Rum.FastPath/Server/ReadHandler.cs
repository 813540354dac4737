using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// Answers reads. Those of silos that learn wait until clients are served; then some of their pages go, and it is
/// looked for clients again.
/// </summary>
internal sealed unsafe class ReadHandler(
    ViewGate gate,
    Responder responder,
    PagePool pool,
    ServerPort[] ports,
    PollClock clock,
    StrongBox<PageServerCounters> counts
)
{
    private readonly BackgroundTurns _copyTurns = new();
    private int _copyPort;

    /// <summary>When reads of silos that learn have their next turn.</summary>
    public long CopiesDueNs => _copyTurns.DueNs;

    public void ClientAsked() => _copyTurns.ClientAsked(clock.NowNs);

    /// <summary>Answers the port's pending read, as far as the driver takes frames.</summary>
    public void Begin(ServerPort port)
    {
        port.PendingPage = port.PendingFragment = 0;
        port.HasPendingRead = true;
        Continue(port);
    }

    /// <summary>
    /// Answers what is left of the port's pending read. False: the driver pushed back; go on when it takes frames
    /// again.
    /// </summary>
    public bool Continue(ServerPort port)
    {
        ReadRequest* request = port.PendingRead;
        PageStatus status = pool.Locate(request->Segment, request->FirstPage, out ExtentPages pages);
        if (status != PageStatus.Ok)
        {
            if (port.TxFull && !port.Flush())
                return false;
            port.HasPendingRead = false;
            responder.Refuse(port, port.PendingPeer, &request->Header, status);
            return true;
        }
        // A resend may ask for some fragments of a page only.
        int part = FrameCodec.PagePart(port.AnswerPayload(port.PendingPeer, &request->Header)),
            fragments = FrameCodec.FragmentsFor(Layout.PageSize, part);
        // A mask that names none of these was made for others: the page came in part by another way.
        bool some =
            request->PageCount == 1
            && (request->FragmentMask & (ulong.MaxValue >> (64 - Math.Min(fragments, 64)))) != 0;
        ulong wanted = some ? request->FragmentMask : ulong.MaxValue;
        bool copies = (request->Header.Flags & FrameFlags.Copy) != 0;
        for (; port.PendingPage < request->PageCount; port.PendingPage++, port.PendingFragment = 0)
        {
            PageEntry entry = pages[port.PendingPage];
            if (copies && entry.Token == 0)
            {
                if (port.TxFull && !port.Flush())
                    return false;
                AnswerRun(port, request, pages);
                continue;
            }
            byte* image = entry.Slot == 0 ? null : pool.Slots.Address(entry.Slot);
            int count = image == null ? 1 : fragments;
            for (; port.PendingFragment < count; port.PendingFragment++)
            {
                if (image != null && count <= 64 && (wanted & (1UL << port.PendingFragment)) == 0)
                    continue;
                if (port.TxFull && !port.Flush())
                    return false;
                var answer = (ReadReply*)responder.StartAnswer(port, &request->Header);
                answer->Page = request->FirstPage + (ulong)port.PendingPage;
                answer->Version = entry.Version;
                if (image == null)
                {
                    answer->Header.Encoding = PayloadEncoding.Zero;
                    port.Add(port.PendingPeer, null);
                    counts.Value.ZeroPagesRead++;
                }
                else
                {
                    FrameCodec.SetFragment(&answer->Header, Layout.PageSize, part, port.PendingFragment);
                    port.Add(port.PendingPeer, image + answer->Header.FragmentOffset);
                }
            }
            counts.Value.PagesRead++;
        }
        port.HasPendingRead = false;
        return true;
    }

    public void QueueCopy(ServerPort port, PeerAddress peer, ReadRequest* request)
    {
        if (!port.Copies.TryAdd(request, peer))
            counts.Value.AnswersDropped++;
    }

    /// <summary>Answers a piece of what waits at one port, the ports by turns. Returns whether it did.</summary>
    public bool AnswerCopies()
    {
        for (int i = 0; i < ports.Length; i++)
        {
            ServerPort port = ports[(_copyPort + i) % ports.Length];
            // Whoever was received is answered first, were it in several steps.
            if (port.Copies.Count == 0 || port.HasPendingRead || !port.TxEmpty || port.RxNext < port.RxCount)
                continue;
            int left = _copyTurns.Take(clock.NowNs);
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
        pool.Locate(request->Segment, request->FirstPage, out ExtentPages pages);
        int unwritten = pages.UnwrittenFrom(0, request->PageCount);
        request->PageCount = unwritten > 0 ? (ushort)unwritten : (ushort)Math.Min(request->PageCount, pagesMax);
        port.Copies.Advance(request->PageCount);
        Begin(port);
        return unwritten > 0 ? 1 : request->PageCount;
    }

    /// <summary>Pages never written, side by side: one frame for all.</summary>
    private void AnswerRun(ServerPort port, ReadRequest* request, in ExtentPages pages)
    {
        int first = port.PendingPage,
            run = pages.UnwrittenFrom(first, request->PageCount);
        port.PendingPage += run - 1;
        var answer = (ReadReply*)responder.StartAnswer(port, &request->Header);
        answer->Page = request->FirstPage + (ulong)first;
        answer->PageCount = (ushort)run;
        answer->Header.Flags |= FrameFlags.Copy;
        answer->Header.Encoding = PayloadEncoding.Zero;
        port.Add(port.PendingPeer, null);
    }
}
