using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>Answers the lists that silos which learn, and writers who take a segment over, ask for.</summary>
internal sealed unsafe class ListHandler(PageGate gate, Responder responder, PagePool pool, EngineState state)
    : IDisposable
{
    /// <summary>
    /// Stands for the version of a page of which no image is stored: it may have been dropped, which changes no
    /// version.
    /// </summary>
    public static readonly PageVersion Zeros = new(ulong.MaxValue, ulong.MaxValue);

    private readonly NativeRegion _buffer = new(Layout.PageSize);
    private ServerPort? _listing;

    public void ListHoldings(ServerPort port, in RxFrame frame, ListRequest* request)
    {
        if (!CanList(port))
            return;
        if (request->Header.Type == FrameType.ListSegments && gate.View!.Decree < request->RequiredViewIndex)
        {
            responder.Refuse(port, frame.Peer, &request->Header, PageStatus.NotReady);
            return;
        }
        bool isOfAll = request->Header.Type == FrameType.ListSegments;
        ulong cursor = isOfAll ? Handoff.OwnCursor(pool.Place, request->Cursor) : request->Cursor;
        var entries = new Span<CopyEntry>(
            _buffer.Start,
            Math.Min(Layout.PageSize, port.ReplyPayloadMax(frame.Peer, &request->Header)) / CopyEntry.Size
        );
        int count = isOfAll
            ? pool.ListSegments(ref cursor, entries)
            : pool.ListExtents(request->Header.Shard, ref cursor, entries);
        cursor = isOfAll ? Handoff.CursorOf(pool.Place, cursor) : cursor;
        var reply = (ListReply*)responder.StartAnswer(port, &request->Header);
        reply->NextCursor = cursor;
        reply->EntryCount = (ushort)count;
        SendList(port, frame, &reply->Header, count * CopyEntry.Size);
    }

    public void ListVersions(ServerPort port, in RxFrame frame, ListVersionsRequest* request)
    {
        if (!CanList(port))
            return;
        PageStatus status = pool.Index.Locate(request->Segment, request->FirstPage, out uint table);
        if (status != PageStatus.Ok)
        {
            responder.Refuse(port, frame.Peer, &request->Header, status);
            return;
        }
        var versions = new Span<PageVersion>(
            _buffer.Start,
            Math.Min(
                request->PageCount,
                Math.Min(Layout.PageSize, port.ReplyPayloadMax(frame.Peer, &request->Header)) / sizeof(PageVersion)
            )
        );
        for (int i = 0; i < versions.Length; i++)
        {
            PageEntry* entry = pool.Index.FindEntry(table, request->FirstPage + (ulong)i);
            versions[i] =
                entry == null || entry->Token == 0 ? default
                : entry->Slot == 0 ? Zeros
                : entry->Version;
        }
        var reply = (ListVersionsReply*)responder.StartAnswer(port, &request->Header);
        reply->EntryCount = (ushort)versions.Length;
        SendList(port, frame, &reply->Header, versions.Length * sizeof(PageVersion));
    }

    public void ListPages(ServerPort port, in RxFrame frame, ListPagesRequest* request)
    {
        if (!CanList(port))
            return;
        ulong cursor = Handoff.OwnCursor(pool.Place, request->Cursor);
        var entries = new Span<UnlevelPages>(
            _buffer.Start,
            Math.Min(Layout.PageSize, port.ReplyPayloadMax(frame.Peer, &request->Header)) / UnlevelPages.Size
        );
        PageStatus status = pool.ListUnlevel(
            request->Segment,
            request->WriteToken,
            request->FirstExtent,
            request->EndExtent,
            ref cursor,
            entries,
            out int count
        );
        if (status != PageStatus.Ok)
        {
            responder.Refuse(port, frame.Peer, &request->Header, status);
            return;
        }
        var reply = (ListPagesReply*)responder.StartAnswer(port, &request->Header);
        reply->ViewIndex = gate.View!.Decree;
        reply->NextCursor = Handoff.CursorOf(pool.Place, cursor);
        reply->EntryCount = (ushort)count;
        SendList(port, frame, &reply->Header, count * UnlevelPages.Size);
    }

    public void Dispose() => _buffer.Dispose();

    /// <summary>
    /// The lists' memory is sent from: one list at a time. False: a request that meets another one comes again.
    /// </summary>
    private bool CanList(ServerPort port)
    {
        if ((_listing is not { IsEmpty: false } || _listing.Flush()) && (port.IsEmpty || port.Flush()))
            return true;
        state.Counters.AnswersDropped++;
        return false;
    }

    private void SendList(ServerPort port, in RxFrame frame, FrameHeader* answer, int bytes)
    {
        answer->MessageLength = (uint)bytes;
        answer->Length = (ushort)bytes;
        port.Add(frame.Peer, bytes == 0 ? null : _buffer.Start);
        port.Flush();
        _listing = port;
    }
}
