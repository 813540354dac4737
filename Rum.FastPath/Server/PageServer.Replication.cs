using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>
/// Between replicas: lists and reads for silos that learn, what this silo learns itself, and cuts for snapshots. Reads
/// for copies wait until clients are served; then some of their pages go, and it is looked for clients again.
/// </content>
public sealed unsafe partial class PageServer
{
    /// <summary>Acknowledgements are held for a cut for so long at most, nanoseconds; then there is none.</summary>
    public const long HoldNsMax = 50_000_000;

    /// <summary>
    /// Stands for the version of a page of which no image is stored: it may have been dropped, which changes no
    /// version.
    /// </summary>
    internal static readonly PageVersion Zeros = new(ulong.MaxValue, ulong.MaxValue);

    private readonly Learner _learner;
    private readonly NativeRegion _lists = new(Layout.PageSize);
    private ServerPort? _listing;
    private readonly BackgroundTurns _copyTurns = new();
    private int _copyPort;

    /// <summary>Shards that were learned under the view in force, for the council to put in sync. Any thread.</summary>
    public IReadOnlyList<(ShardId Shard, uint Epoch)> Learned => _learner.Learned;

    /// <summary>Whether there is something to learn still: it must be polled for its time-outs. Any thread.</summary>
    public bool IsLearning => _learner.Active;

    /// <summary>Pages that were copied from other silos since the start. Any thread.</summary>
    public long PagesLearned => _learner.PagesLearned;

    /// <summary>Pages among those that this silo had in files at the lead's versions. Any thread.</summary>
    public long PagesRecalled => _learner.PagesRecalled;

    private void HandleFence(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        PageStatus status = _pool.Fence(
            new SegmentId(header->Segment),
            header->Token,
            (header->Flags & FrameFlags.Sparse) != 0,
            out ulong fence
        );
        _counters.Fences++;
        if (port.TxFull && !port.Flush())
        {
            _counters.AnswersDropped++;
            return;
        }
        if (status != PageStatus.Ok)
            _counters.Refused[(int)status]++;
        else
            _pool.Confirm(new SegmentId(header->Segment), new PageVersion(header->Token, header->Confirmed));
        FrameHeader* answer = StartAnswer(port, header);
        answer->Status = (ushort)status;
        answer->Token = fence;
        answer->Sequence = _view!.Decree;
        if (status == PageStatus.Ok && _pool.IsUnlevel(header->Segment))
            answer->Flags |= FrameFlags.Unlevel;
        port.Add(frame.Peer, null);
    }

    private void HandleListPages(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        ulong cursor = header->Page;
        var entries = new Span<UnlevelPages>(
            _lists.Start,
            Math.Min(Layout.PageSize, FrameCodec.AnswerPayload(header, port.Traits.MaxPayload)) / UnlevelPages.Size
        );
        PageStatus status = _pool.ListUnlevel(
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
            Refuse(port, frame.Peer, header, status, default);
            return;
        }
        FrameHeader* answer = StartAnswer(port, header);
        answer->Sequence = _view!.Decree;
        SendList(port, frame, answer, cursor, count, UnlevelPages.Size);
    }

    private void HandleListVersions(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        PageStatus status = _pool.Locate(header->Segment, header->Page, out ExtentPages pages);
        if (status != PageStatus.Ok)
        {
            Refuse(port, frame.Peer, header, status, default);
            return;
        }
        var versions = new Span<PageVersion>(
            _lists.Start,
            Math.Min(
                header->Count,
                Math.Min(Layout.PageSize, FrameCodec.AnswerPayload(header, port.Traits.MaxPayload))
                    / sizeof(PageVersion)
            )
        );
        for (int i = 0; i < versions.Length; i++)
        {
            PageEntry entry = pages[i];
            versions[i] =
                entry.Token == 0 ? default
                : entry.Frame == 0 ? Zeros
                : entry.Version;
        }
        SendList(port, frame, StartAnswer(port, header), header->Page, versions.Length, sizeof(PageVersion));
    }

    /// <summary>
    /// The lists' memory is sent from: one list at a time. False: a request that meets another one comes again.
    /// </summary>
    private bool CanList(ServerPort port)
    {
        if ((_listing is not { TxEmpty: false } || _listing.Flush()) && (port.TxEmpty || port.Flush()))
            return true;
        _counters.AnswersDropped++;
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
        port.Add(frame.Peer, bytes == 0 ? null : _lists.Start);
        port.Flush();
        _listing = port;
    }

    private void HandleList(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        if (!CanList(port))
            return;
        if (header->Type == FrameType.ListSegments && _view!.Decree < header->Confirmed)
        {
            Refuse(port, frame.Peer, header, PageStatus.NotReady, default);
            return;
        }
        ulong cursor = header->Page;
        var entries = new Span<CopyEntry>(
            _lists.Start,
            Math.Min(Layout.PageSize, FrameCodec.AnswerPayload(header, port.Traits.MaxPayload)) / CopyEntry.Size
        );
        int count =
            header->Type == FrameType.ListSegments
                ? _pool.ListSegments(ref cursor, entries)
                : _pool.ListExtents(header->Shard, ref cursor, entries);
        SendList(port, frame, StartAnswer(port, header), cursor, count, CopyEntry.Size);
    }

    /// <summary>Whether silos that learn from this one wait for a turn. Owner's thread.</summary>
    public bool HasCopiesWaiting => Array.Exists(_ports, static port => port.Copies.Count > 0);

    /// <summary>Whether a silo that learns asks, and not a client.</summary>
    private static bool IsCopy(FrameHeader* request) =>
        request->Type is FrameType.ListSegments or FrameType.ListExtents or FrameType.ListVersions
        || (request->Type == FrameType.Read && (request->Flags & FrameFlags.Copy) != 0);

    private void ClientAsked()
    {
        ClientFrames++;
        _copyTurns.ClientAsked(_nowNs);
        _learner.ClientAsked(_nowNs);
    }

    private void QueueCopy(ServerPort port, PeerAddress peer, FrameHeader* request)
    {
        if (!port.Copies.TryAdd(request, peer))
            _counters.AnswersDropped++;
    }

    /// <summary>Answers a piece of what waits at one port, the ports by turns. Returns whether it did.</summary>
    private bool AnswerCopies()
    {
        for (int i = 0; i < _ports.Length; i++)
        {
            ServerPort port = _ports[(_copyPort + i) % _ports.Length];
            // Whoever was received is answered first, were it in several steps.
            if (port.Copies.Count == 0 || port.HasPendingRead || !port.TxEmpty || port.RxNext < port.RxCount)
                continue;
            int left = _copyTurns.Take(_nowNs);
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
        FrameHeader* request = port.PendingRead;
        (*request, port.PendingPeer) = port.Copies.First;
        // It was judged when it came; there may be another view since.
        PageStatus status = CheckView(request);
        if (status != PageStatus.Ok)
        {
            port.Copies.Advance(request->Count);
            Refuse(port, port.PendingPeer, request, status, default);
            return 1;
        }
        _pool.Locate(request->Segment, request->Page, out ExtentPages pages);
        int unwritten = pages.UnwrittenFrom(0, request->Count);
        request->Count = unwritten > 0 ? (ushort)unwritten : (ushort)Math.Min(request->Count, pagesMax);
        port.Copies.Advance(request->Count);
        BeginRead(port);
        return unwritten > 0 ? 1 : request->Count;
    }

    private void HandleCut(ServerPort port, in RxFrame frame, FrameHeader* header)
    {
        bool letsGo = false;
        PageStatus status =
            header->Incarnation != Incarnation.Value ? PageStatus.StaleIncarnation
            : _view is null || header->Generation != _view.Generation ? PageStatus.StaleEpoch
            : _cuts.TakeStep(
                (CutStep)header->Slot,
                header->Segment,
                header->Confirmed,
                _view.Decree,
                _nowNs,
                out letsGo
            );
        if (letsGo)
            LetGo();
        Answer(port, frame.Peer, header, status, default);
    }

    /// <summary>True: the answer waits until the cut is made.</summary>
    private bool Holds(ServerPort port, PeerAddress peer, FrameHeader* request, PageStatus status, PageVersion version)
    {
        if (_cuts.Cut == 0 || status != PageStatus.Ok || request->Type is not (FrameType.Write or FrameType.Trim))
            return false;
        if (_options.Defect == ReplicaDefect.CutWithoutHold)
            return false;
        if (!_cuts.TryHold(new HeldAnswer(port.Index, peer, *request, version)))
            _counters.AnswersDropped++;
        return true;
    }

    /// <summary>Acknowledges what waited for a cut.</summary>
    private void LetGo()
    {
        foreach (HeldAnswer held in _cuts.LetGo())
        {
            FrameHeader request = held.Request;
            Answer(_ports[held.Port], held.Peer, &request, PageStatus.Ok, held.Version);
        }
    }
}
