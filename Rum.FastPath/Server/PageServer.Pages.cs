using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>
/// Reads and writes of pages, and the making of answers. Whole writes are applied at once, fragments are joined in the
/// frame that they will live in.
/// </content>
public sealed unsafe partial class PageServer
{
    private readonly WriteAssemblies _writes;
    private readonly CreditShare _credits;

    /// <summary>Answers the port's pending read, as far as the driver takes frames.</summary>
    private void BeginRead(ServerPort port)
    {
        port.PendingPage = port.PendingFragment = 0;
        port.HasPendingRead = true;
        ContinueRead(port);
    }

    /// <summary>
    /// Answers what is left of the port's pending read. False: the driver pushed back; go on when it takes frames
    /// again.
    /// </summary>
    private bool ContinueRead(ServerPort port)
    {
        FrameHeader* request = port.PendingRead;
        PageStatus status = _pool.Locate(request->Segment, request->Page, out ExtentPages pages);
        if (status != PageStatus.Ok)
        {
            if (port.TxFull && !port.Flush())
                return false;
            port.HasPendingRead = false;
            Refuse(port, port.PendingPeer, request, status, default);
            return true;
        }
        // A resend may ask for some fragments of a page only.
        int part = FrameCodec.PagePart(FrameCodec.AnswerPayload(request, port.Traits.MaxPayload)),
            fragments = FrameCodec.FragmentsFor(Layout.PageSize, part);
        // A mask that names none of these was made for others: the page came in part by another way.
        bool some =
            request->Count == 1 && (request->Sequence & (ulong.MaxValue >> (64 - Math.Min(fragments, 64)))) != 0;
        ulong wanted = some ? request->Sequence : ulong.MaxValue;
        bool copies = (request->Flags & FrameFlags.Copy) != 0;
        for (; port.PendingPage < request->Count; port.PendingPage++, port.PendingFragment = 0)
        {
            PageEntry entry = pages[port.PendingPage];
            if (copies && entry.Token == 0)
            {
                if (port.TxFull && !port.Flush())
                    return false;
                AnswerRun(port, request, pages);
                continue;
            }
            byte* image = entry.Frame == 0 ? null : _pool.Frames.Address(entry.Frame);
            int count = image == null ? 1 : fragments;
            for (; port.PendingFragment < count; port.PendingFragment++)
            {
                if (image != null && count <= 64 && (wanted & (1UL << port.PendingFragment)) == 0)
                    continue;
                if (port.TxFull && !port.Flush())
                    return false;
                FrameHeader* answer = StartAnswer(port, request);
                answer->Page = request->Page + (ulong)port.PendingPage;
                answer->Token = entry.Token;
                answer->Sequence = entry.Sequence;
                if (image == null)
                {
                    answer->Encoding = PayloadEncoding.Zero;
                    port.Add(port.PendingPeer, null);
                    _counters.ZeroPagesRead++;
                }
                else
                {
                    FrameCodec.SetFragment(answer, Layout.PageSize, part, port.PendingFragment);
                    port.Add(port.PendingPeer, image + answer->FragmentOffset);
                }
            }
            _counters.PagesRead++;
        }
        port.HasPendingRead = false;
        return true;
    }

    /// <summary>Pages never written, side by side: one frame for all.</summary>
    private void AnswerRun(ServerPort port, FrameHeader* request, in ExtentPages pages)
    {
        int first = port.PendingPage,
            run = pages.UnwrittenFrom(first, request->Count);
        port.PendingPage += run - 1;
        FrameHeader* answer = StartAnswer(port, request);
        answer->Page = request->Page + (ulong)first;
        answer->Count = (ushort)run;
        answer->Flags |= FrameFlags.Copy;
        answer->Encoding = PayloadEncoding.Zero;
        port.Add(port.PendingPeer, null);
    }

    private void Conclude(
        ServerPort port,
        PeerAddress peer,
        FrameHeader* request,
        PageStatus status,
        PageVersion version
    )
    {
        if (Holds(port, peer, request, status, version))
            return;
        if (status == PageStatus.Ok)
            Answer(port, peer, request, status, version);
        else
            Refuse(port, peer, request, status, version);
    }

    private void Refuse(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status, PageVersion version)
    {
        _counters.Refused[(int)status]++;
        Answer(port, peer, request, status, version);
    }

    private void Answer(
        ServerPort port,
        PeerAddress peer,
        FrameHeader* request,
        PageStatus status,
        PageVersion version,
        ulong confirmed = 0
    )
    {
        if (port.TxFull && !port.Flush())
        {
            _counters.AnswersDropped++;
            return;
        }
        FrameHeader* answer = StartAnswer(port, request);
        answer->Status = (ushort)status;
        answer->Token = version.Token;
        answer->Sequence = version.Sequence;
        answer->Confirmed = confirmed;
        // A refused batch is refused by one frame that names it whole; a page answer says Count 1.
        if (request->Type == FrameType.Read)
            answer->Encoding = PayloadEncoding.Zero;
        else
            answer->Count = request->Count;
        port.Add(peer, null);
    }

    private FrameHeader* StartAnswer(ServerPort port, FrameHeader* request)
    {
        FrameHeader* answer = port.Begin(request->Type | FrameType.Answer);
        // So that it goes back as the request came.
        answer->Flags = request->Flags & FrameFlags.Relayed;
        ServerView? view = _view;
        answer->Generation = view?.Generation ?? 0;
        answer->Epoch = view?.Epoch(request->Shard) ?? 0;
        answer->Incarnation = Incarnation.Value;
        answer->Session = request->Session;
        answer->Slot = request->Slot;
        answer->Counter = request->Counter;
        answer->Segment = request->Segment;
        answer->Page = request->Page;
        answer->Shard = request->Shard;
        answer->Credits = _credits.For(request->Session, _nowNs);
        return answer;
    }

    private void HandleWrite(ServerPort port, ref RxFrame frame, FrameHeader* header)
    {
        bool hasImage = header->Encoding == PayloadEncoding.Raw,
            many = header->Count > 1;
        // Of a write of many pages each fragment is one, and is applied at once.
        ulong page = header->Page + (many ? header->FragmentIndex : 0UL);
        PageVersion version = header->PageVersion;
        PageStatus status = _pool.Admit(
            header->Segment,
            page,
            version,
            header->Shard,
            hasImage,
            out PagePool.PageSlot slot,
            out PageVersion current,
            header->Confirmed
        );
        if (status != PageStatus.Ok || slot.Entry == null)
        {
            if (!AsksForAnswer(header))
                return;
            if (status == PageStatus.Ok)
                _counters.DuplicateWrites++;
        }
        else
        {
            if (!TryTakeImage(port, ref frame, header, hasImage, out uint filled))
                return;
            _pool.Commit(slot, version, filled);
            _counters.PagesWritten++;
            if (many && !AsksForAnswer(header))
                return;
        }
        // Whether the others came is seen by what is there: nothing is kept about a request.
        if (
            many
            && status == PageStatus.Ok
            && _pool.FindOthers(header->Segment, header->Page, header->Count, version) is var missing and not 0
        )
            Refuse(port, frame.Peer, header, PageStatus.Incomplete, new PageVersion(header->Token, missing));
        else
            Conclude(port, frame.Peer, header, status, current);
    }

    /// <summary>Of a message one fragment has an answer: the one that asks for it.</summary>
    private static bool AsksForAnswer(FrameHeader* request) =>
        request->FragmentCount == 1 || (request->Flags & FrameFlags.Report) != 0;

    /// <summary>
    /// A frame with the image of a write; 0 for zeros. False: fragments are missing still, or there was no frame and it
    /// was said.
    /// </summary>
    private bool TryTakeImage(ServerPort port, ref RxFrame frame, FrameHeader* header, bool hasImage, out uint filled)
    {
        filled = 0;
        if (!hasImage)
            return true;
        if (header->FragmentCount > 1 && header->Count == 1)
        {
            filled = _writes.Add(frame, _nowNs, ref _counters.AssembliesDropped, out ulong missing);
            if (filled != 0)
                return true;
            if (missing != 0 && (header->Flags & FrameFlags.Report) != 0)
                Refuse(port, frame.Peer, header, PageStatus.Incomplete, new PageVersion(header->Token, missing));
            return false;
        }
        filled = port.TakeLanded(_pool.Frames, ref frame);
        if (filled != 0)
            return true;
        filled = _pool.TakeFrame();
        if (filled == 0)
        {
            RefuseForSpace(port, frame.Peer, header);
            return false;
        }
        if (header->Count > 1)
        {
            PageCopy.Stream(frame.Payload, _pool.Frames.Address(filled));
            PageCopy.EndStreams();
        }
        else
            PageCopy.Copy(frame.Payload, _pool.Frames.Address(filled));
        _counters.PagesCopied++;
        return true;
    }

    /// <summary>
    /// Frames that fall free in this very step are not free yet: then the sender's resend finds them. Else there is
    /// really no space.
    /// </summary>
    private void RefuseForSpace(ServerPort port, PeerAddress peer, FrameHeader* header)
    {
        if (_pool.Frames.Held > 0)
            _counters.AnswersDropped++;
        else
            Refuse(port, peer, header, PageStatus.OutOfMemory, default);
    }
}
