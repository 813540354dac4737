using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// Reads and writes pages for requests that have passed the <see cref="PageGate"/>. A read is sent straight from the
/// page's slot. A write is applied at once, or when its fragments have been joined in a new slot.
/// </summary>
internal sealed unsafe class PageHandler(
    PagePool pool,
    Responder responder,
    WriteAssemblies assemblies,
    EngineState state
)
{
    private readonly PageIndex _index = pool.Index;
    private readonly PageStore _store = pool.Store;

    /// <summary>Replies as far as the driver takes frames. The rest stays pending at the port.</summary>
    public void Read(ServerPort port, PeerAddress peer, ReadRequest* request)
    {
        *port.PendingRead = *request;
        port.PendingPeer = peer;
        port.PendingPage = port.PendingFragment = 0;
        port.HasPendingRead = true;
        ContinueRead(port);
    }

    /// <summary>
    /// Answers what is left of the port's pending read. False: the driver pushed back; go on when it takes frames
    /// again.
    /// </summary>
    public bool ContinueRead(ServerPort port)
    {
        ReadRequest* request = port.PendingRead;
        PageStatus status = _index.Locate(request->Segment, request->FirstPage, out uint table);
        if (status != PageStatus.Ok)
        {
            if (port.IsFull && !port.Flush())
                return false;
            port.HasPendingRead = false;
            responder.Refuse(port, port.PendingPeer, &request->Header, status);
            return true;
        }
        // A resend may ask for some fragments of a page only.
        int part = FrameCodec.PagePart(port.ReplyPayloadMax(port.PendingPeer, &request->Header)),
            fragments = FrameCodec.FragmentsFor(Layout.PageSize, part);
        // A mask that names none of these was made for others: the page came in part by another way.
        bool some =
            request->PageCount == 1
            && (request->FragmentMask & (ulong.MaxValue >> (64 - Math.Min(fragments, 64)))) != 0;
        ulong wanted = some ? request->FragmentMask : ulong.MaxValue;
        bool copies = (request->Header.Flags & FrameFlags.Copy) != 0;
        for (; port.PendingPage < request->PageCount; port.PendingPage++, port.PendingFragment = 0)
        {
            ulong page = request->FirstPage + (ulong)port.PendingPage;
            PageEntry* found = _index.FindEntry(table, page);
            PageEntry entry = found == null ? default : *found;
            if (copies && entry.Token == 0)
            {
                if (port.IsFull && !port.Flush())
                    return false;
                ReplyUnwritten(port, request, table, page);
                continue;
            }
            byte* image = _index.ImageOf(entry);
            int count = image == null ? 1 : fragments;
            for (; port.PendingFragment < count; port.PendingFragment++)
            {
                if (image != null && count <= 64 && (wanted & (1UL << port.PendingFragment)) == 0)
                    continue;
                if (port.IsFull && !port.Flush())
                    return false;
                var answer = (ReadReply*)responder.StartAnswer(port, &request->Header);
                answer->Page = page;
                answer->Version = entry.Version;
                if (image == null)
                {
                    answer->Header.Encoding = PayloadEncoding.Zero;
                    port.Add(port.PendingPeer, null);
                    state.Counters.ZeroPagesRead++;
                }
                else
                {
                    FrameCodec.SetFragment(&answer->Header, Layout.PageSize, part, port.PendingFragment);
                    port.Add(port.PendingPeer, image + answer->Header.FragmentOffset);
                }
            }
            state.Counters.PagesRead++;
        }
        port.HasPendingRead = false;
        return true;
    }

    public void Write(ServerPort port, ref RxFrame frame, WriteRequest* write)
    {
        bool hasImage = write->Header.Encoding == PayloadEncoding.Raw,
            many = write->PageCount > 1;
        // Of a write of many pages each fragment is one, and is applied at once.
        ulong page = write->FirstPage + (many ? write->Header.FragmentIndex : 0UL);
        PageVersion version = write->Version;
        PageStatus status = _store.Admit(
            write->Segment,
            page,
            version,
            write->Header.Shard,
            hasImage,
            out AdmittedWrite admitted,
            out PageVersion current,
            write->ConfirmedSequence
        );
        // The client tries again shortly.
        if (status == PageStatus.OutOfMemory && pool.AwaitsRoom)
            status = PageStatus.NotReady;
        if (status != PageStatus.Ok || admitted.Entry == null)
        {
            if (!AsksForAnswer(&write->Header))
                return;
            if (status == PageStatus.Ok)
                state.Counters.DuplicateWrites++;
        }
        else
        {
            if (!TryTakeImage(port, ref frame, write, hasImage, out uint filled))
                return;
            _store.Commit(admitted, version, filled);
            state.Counters.PagesWritten++;
            if (many && !AsksForAnswer(&write->Header))
                return;
        }
        // Whether the others came is seen by what is there: nothing is kept about a request.
        if (
            many
            && status == PageStatus.Ok
            && _store.FindOthers(write->Segment, write->FirstPage, write->PageCount, version) is var missing and not 0
        )
            responder.ReportMissing(port, frame.Peer, write, missing);
        else
            responder.Conclude(port, frame.Peer, &write->Header, status, current);
    }

    /// <summary>Of a message one fragment has an answer: the one that asks for it.</summary>
    public static bool AsksForAnswer(FrameHeader* request) =>
        request->FragmentCount == 1 || (request->Flags & FrameFlags.Report) != 0;

    /// <summary>
    /// A slot with the image of a write; 0 for zeros. False: fragments are missing still, or there was no slot and it
    /// was said.
    /// </summary>
    private bool TryTakeImage(ServerPort port, ref RxFrame frame, WriteRequest* write, bool hasImage, out uint filled)
    {
        filled = 0;
        if (!hasImage)
            return true;
        if (write->Header.FragmentCount > 1 && write->PageCount == 1)
        {
            port.FragmentsCame();
            filled = assemblies.Add(frame, state.NowNs, ref state.Counters.AssembliesDropped, out ulong missing);
            if (filled != 0)
            {
                state.Counters.PagesCopied++;
                return true;
            }
            if (missing != 0 && (write->Header.Flags & FrameFlags.Report) != 0)
                responder.ReportMissing(port, frame.Peer, write, missing);
            return false;
        }
        filled = port.TakeLanded(pool.Slots, ref frame);
        if (filled != 0)
            return true;
        filled = _store.TakeSlot();
        if (filled == 0)
        {
            RefuseForSpace(port, frame.Peer, &write->Header);
            return false;
        }
        if (write->PageCount > 1)
        {
            PageCopy.Stream(frame.Payload, pool.Slots.Address(filled));
            PageCopy.EndStreams();
        }
        else
            PageCopy.Copy(frame.Payload, pool.Slots.Address(filled));
        state.Counters.PagesCopied++;
        return true;
    }

    /// <summary>
    /// If slots are about to be free, the sender's next try finds them. Otherwise there is really no space.
    /// </summary>
    private void RefuseForSpace(ServerPort port, PeerAddress peer, FrameHeader* header)
    {
        if (pool.AwaitsSlots)
            state.Counters.AnswersDropped++;
        else
            responder.Refuse(port, peer, header, PageStatus.OutOfMemory);
    }

    /// <summary>Pages never written, side by side: one frame for all.</summary>
    private void ReplyUnwritten(ServerPort port, ReadRequest* request, uint table, ulong page)
    {
        int run = pool.Tables.CountUnwritten(table, page, request->PageCount - port.PendingPage);
        port.PendingPage += run - 1;
        var answer = (ReadReply*)responder.StartAnswer(port, &request->Header);
        answer->Page = page;
        answer->PageCount = (ushort)run;
        answer->Header.Flags |= FrameFlags.Copy;
        answer->Header.Encoding = PayloadEncoding.Zero;
        port.Add(port.PendingPeer, null);
    }
}
