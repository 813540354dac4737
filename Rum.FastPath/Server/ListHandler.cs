using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>Answers the lists that silos which learn, and writers who take a segment over, ask for.</summary>
internal sealed unsafe class ListHandler(
    ViewGate gate,
    Responder responder,
    PagePool pool,
    StrongBox<PageServerCounters> counts
) : IDisposable
{
    /// <summary>
    /// Stands for the version of a page of which no image is stored: it may have been dropped, which changes no
    /// version.
    /// </summary>
    public static readonly PageVersion Zeros = new(ulong.MaxValue, ulong.MaxValue);

    private readonly NativeRegion _buffer = new(Layout.PageSize);
    private ServerPort? _listing;

    public void ListHoldings(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        if (header->Type == FrameType.ListSegments && gate.View!.Decree < header->Confirmed)
        {
            responder.Refuse(port, frame.Peer, header, PageStatus.NotReady, default);
            return;
        }
        bool isOfAll = header->Type == FrameType.ListSegments;
        ulong cursor = isOfAll ? Handoff.OwnCursor(pool.Place, header->Page) : header->Page;
        var entries = new Span<CopyEntry>(
            _buffer.Start,
            Math.Min(Layout.PageSize, port.AnswerPayload(frame.Peer, header)) / CopyEntry.Size
        );
        int count = isOfAll
            ? pool.ListSegments(ref cursor, entries)
            : pool.ListExtents(header->Shard, ref cursor, entries);
        cursor = isOfAll ? Handoff.CursorOf(pool.Place, cursor) : cursor;
        SendList(port, frame, responder.StartAnswer(port, header), cursor, count, CopyEntry.Size);
    }

    public void ListVersions(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        PageStatus status = pool.Locate(header->Segment, header->Page, out ExtentPages pages);
        if (status != PageStatus.Ok)
        {
            responder.Refuse(port, frame.Peer, header, status, default);
            return;
        }
        var versions = new Span<PageVersion>(
            _buffer.Start,
            Math.Min(
                header->Count,
                Math.Min(Layout.PageSize, port.AnswerPayload(frame.Peer, header)) / sizeof(PageVersion)
            )
        );
        for (int i = 0; i < versions.Length; i++)
        {
            PageEntry entry = pages[i];
            versions[i] =
                entry.Token == 0 ? default
                : entry.Slot == 0 ? Zeros
                : entry.Version;
        }
        SendList(port, frame, responder.StartAnswer(port, header), header->Page, versions.Length, sizeof(PageVersion));
    }

    public void ListPages(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        ulong cursor = Handoff.OwnCursor(pool.Place, header->Page);
        var entries = new Span<UnlevelPages>(
            _buffer.Start,
            Math.Min(Layout.PageSize, port.AnswerPayload(frame.Peer, header)) / UnlevelPages.Size
        );
        PageStatus status = pool.ListUnlevel(
            header->Segment,
            header->Token,
            (uint)(header->Confirmed >> 32),
            (uint)header->Confirmed,
            ref cursor,
            entries,
            out int count
        );
        if (status != PageStatus.Ok)
        {
            responder.Refuse(port, frame.Peer, header, status, default);
            return;
        }
        FrameHeader* answer = responder.StartAnswer(port, header);
        answer->Sequence = gate.View!.Decree;
        SendList(port, frame, answer, Handoff.CursorOf(pool.Place, cursor), count, UnlevelPages.Size);
    }

    public void Dispose() => _buffer.Dispose();

    /// <summary>
    /// The lists' memory is sent from: one list at a time. False: a request that meets another one comes again.
    /// </summary>
    private bool CanList(ServerPort port)
    {
        if ((_listing is not { TxEmpty: false } || _listing.Flush()) && (port.TxEmpty || port.Flush()))
            return true;
        counts.Value.AnswersDropped++;
        return false;
    }

    private void SendList(
        ServerPort port,
        in RxFrame frame,
        FrameHeader* answer,
        ulong cursor,
        int count,
        int entryBytes
    )
    {
        int bytes = count * entryBytes;
        answer->Page = cursor;
        answer->Count = (ushort)count;
        answer->MessageLength = (uint)bytes;
        answer->Length = (ushort)bytes;
        port.Add(frame.Peer, bytes == 0 ? null : _buffer.Start);
        port.Flush();
        _listing = port;
    }
}
