using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// Chooses where payloads are decrypted to, so that a page needs no further copy: to its final place if that is known,
/// else to the frame's landing buffer. Fragments that follow each other in a burst are decrypted side by side, and
/// become one frame once each has been verified. Others stay fragments, for the receiver to reassemble.
/// </summary>
internal sealed unsafe class PageJoiner
{
    // What a header has while it is encrypted, or only in a write's last fragment.
    private const FrameFlags Incidental = FrameFlags.Tagged | FrameFlags.Encrypted | FrameFlags.Report;

    // The page being joined: the header of its first fragment, or null. Its verified bytes are the first _bytes at
    // _page, and they are the last _fragments frames that were kept.
    private FrameHeader* _first;
    private byte* _page;
    private (PeerAddress Peer, uint Key) _sender;
    private int _bytes,
        _fragments;

    // Of the frame that is being opened.
    private (PeerAddress Peer, uint Key) _opening;
    private bool _continues,
        _hasPage;

    /// <summary>Knows the final places of pages; null: nobody does.</summary>
    public IPagePlaces? Places { get; set; }

    /// <summary>A burst begins: the frames of the one before are gone.</summary>
    public void Interrupt() => _first = null;

    /// <summary>Before each frame, since opening it changes its address and key number.</summary>
    public void Begin(in RxFrame frame) =>
        (_opening, _continues, _hasPage) = ((frame.Peer, ((EncryptedFrame*)frame.Header)->KeyId), false, false);

    /// <summary>
    /// Where to decrypt a frame. Its header is not verified yet, so no answer overlaps bytes that are.
    /// </summary>
    public byte* Destination(in RxFrame frame)
    {
        var header = (FrameHeader*)frame.Header;
        if (frame.PayloadLength is 0 or > Layout.PageSize)
            return frame.Payload;
        _continues = _first != null && Continues(frame, header);
        if (_continues)
            return _page + _bytes;
        byte* page = header->FragmentIndex == 0 && Places is { } places ? places.Claim(header) : null;
        if (page == null)
            page = frame.Landing;
        _hasPage = page != null;
        return _hasPage ? page : frame.Payload;
    }

    /// <summary>
    /// The last of these frames was verified. Returns how many frames remain: fewer if it completes a page.
    /// </summary>
    public int Add(Span<RxFrame> kept)
    {
        ref RxFrame frame = ref kept[^1];
        var header = (FrameHeader*)frame.Header;
        if (!_continues)
        {
            _first = _hasPage && BeginsPage(header) ? header : null;
            _page = frame.Payload;
            (_sender, _bytes, _fragments) = (_opening, frame.PayloadLength, 1);
            return kept.Length;
        }
        _bytes += frame.PayloadLength;
        if (++_fragments < _first->FragmentCount || _bytes < Layout.PageSize)
            return kept.Length;
        if (_first->Length <= FrameCodec.ShortPayload)
            _first->Flags |= FrameFlags.Short;
        FrameCodec.SetFragment(_first, Layout.PageSize, Layout.PageSize, 0);
        kept[^_fragments].PayloadLength = Layout.PageSize;
        _first = null;
        return kept.Length - _fragments + 1;
    }

    // A silo that forwards a page passes on its fragments as they are.
    private static bool BeginsPage(FrameHeader* header) =>
        header->Type is FrameType.ReadAnswer or FrameType.Write
        && header->FragmentIndex == 0
        && header->FragmentOffset == 0
        && header->FragmentCount > 1
        && ((PageData*)header)->PageCount == 1
        && header->MessageLength == Layout.PageSize
        && (header->Flags & (FrameFlags.Relay | FrameFlags.Relayed)) == 0;

    private bool Continues(in RxFrame frame, FrameHeader* header) =>
        header->FragmentIndex == _fragments
        && header->FragmentIndex < _first->FragmentCount
        && header->FragmentOffset == _bytes
        && _bytes + frame.PayloadLength <= Layout.PageSize
        && _opening == _sender
        && IsSameMessage(_first, header)
        && IsSamePage((PageData*)_first, (PageData*)header);

    private static bool IsSameMessage(FrameHeader* a, FrameHeader* b) =>
        (a->Session, a->Generation, a->Epoch) == (b->Session, b->Generation, b->Epoch)
        && (a->Incarnation, a->Shard, a->Type) == (b->Incarnation, b->Shard, b->Type)
        && (a->Encoding, a->FragmentCount, a->MessageLength) == (b->Encoding, b->FragmentCount, b->MessageLength)
        && ((a->Flags ^ b->Flags) & ~Incidental) == 0;

    private static bool IsSamePage(PageData* a, PageData* b) =>
        (a->RequestSlot, a->RequestCounter, a->Status) == (b->RequestSlot, b->RequestCounter, b->Status)
        && (a->Segment, a->FirstPage, a->PageCount) == (b->Segment, b->FirstPage, b->PageCount)
        && a->Version == b->Version;
}
