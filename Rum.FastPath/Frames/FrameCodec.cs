using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>
/// Completes headers before they go out and judges those that come in. Nothing above reads a field of a received frame
/// before <see cref="Check"/> has passed it; what it promises is listed there. Nothing here allocates.
/// </summary>
internal static unsafe class FrameCodec
{
    /// <summary>The largest control message, requests and answers alike.</summary>
    public const int ControlMessageBytesMax = 255 * 1024;

    /// <summary>The most fragments of a message.</summary>
    public const int FragmentsMax = byte.MaxValue;

    /// <summary>The largest payload that the header's 16-bit length can say.</summary>
    public const int PayloadBytesMax = ushort.MaxValue;

    /// <summary>
    /// Payload that every way carries: with all headers these are 1,200 bytes, which tunnels let through too. Control
    /// messages never go in longer frames, pages don't where longer ones get lost.
    /// </summary>
    public const int ShortPayload = 1024;

    /// <summary>Pages that a segment can have; a page number at or above it is refused.</summary>
    public const ulong PagesMax = (ulong)(Layout.MaxSegmentSize >> Layout.PageShift);

    /// <summary>The most pages that one read may ask for.</summary>
    public const int ReadPagesMax = 64;

    /// <summary>
    /// The most pages that one write may have, each a fragment of its own. A silo says so in its answer to Hello; those
    /// from before say 1.
    /// </summary>
    public const int WritePagesMax = 64;

    /// <summary>Where a list that a silo gives in parts has its end: the cursor behind the last part.</summary>
    public const ulong ListEnd = ulong.MaxValue;

    static FrameCodec()
    {
        Invariant.Check(sizeof(FrameHeader) == FrameHeader.Size);
        Invariant.Check(Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Crc)) == 12);
        Invariant.Check(Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Incarnation)) == 24);
        Invariant.Check(Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Slot)) == 48);
        Invariant.Check(Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Shard)) == 96);
        Invariant.Check(Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.TagLow)) == 112);
        Invariant.Check(BitConverter.IsLittleEndian);
    }

    /// <summary>
    /// Starts a header: everything zero but magic, version, type, granule, one page, one fragment.
    /// </summary>
    public static void Start(FrameHeader* header, FrameType type)
    {
        *header = default;
        header->Magic = FrameHeader.MagicValue;
        header->Version = FrameHeader.CurrentVersion;
        header->Type = type;
        header->Granule = Layout.PageShift;
        ((PageRange*)header)->PageCount = 1;
        header->FragmentCount = 1;
    }

    /// <summary>
    /// Fills in the fields of fragment <paramref name="index"/> of a message and returns its payload bytes.
    /// </summary>
    /// <param name="header">The header, started.</param>
    /// <param name="messageLength">Payload bytes of the whole message.</param>
    /// <param name="maxPayload">What the driver carries in one frame.</param>
    /// <param name="index">Which fragment.</param>
    public static int SetFragment(FrameHeader* header, int messageLength, int maxPayload, int index)
    {
        int offset = index * maxPayload;
        int length = Math.Min(maxPayload, messageLength - offset);
        header->FragmentIndex = (byte)index;
        header->FragmentCount = (byte)FragmentsFor(messageLength, maxPayload);
        header->FragmentOffset = (uint)offset;
        header->MessageLength = (uint)messageLength;
        header->Length = (ushort)length;
        return length;
    }

    /// <summary>How many fragments a message takes; 1 for an empty one.</summary>
    public static int FragmentsFor(int messageLength, int maxPayload) =>
        messageLength <= maxPayload ? 1 : (messageLength + maxPayload - 1) / maxPayload;

    /// <summary>
    /// How long the fragments of a page are where frames carry so much: all alike, so that none is longer than it need
    /// be.
    /// </summary>
    public static int PagePart(int maxPayload)
    {
        int parts = FragmentsFor(Layout.PageSize, maxPayload);
        return parts == 1 ? Layout.PageSize : (Layout.PageSize + parts - 1) / parts;
    }

    /// <summary>What a frame that answers a request may carry, of what the driver could.</summary>
    public static int AnswerPayload(FrameHeader* request, int maxPayload) =>
        (request->Flags & FrameFlags.Short) == 0 ? maxPayload : Math.Min(maxPayload, ShortPayload);

    /// <summary>Whether a page came in frames that every path carries, also if they have been joined since.</summary>
    internal static bool CameShort(FrameHeader* reply) =>
        (reply->Flags & FrameFlags.Short) != 0 || FragmentSize(reply) <= ShortPayload;

    /// <summary>Sets the checksum; the last thing done to a header.</summary>
    public static void Seal(FrameHeader* header, byte* payload, bool checksummed) =>
        ((PlainFrame*)header)->Checksum = checksummed ? Checksum((byte*)header, payload, header->Length) : 0;

    /// <summary>CRC32C over the header, with checksum and tag as zeros, and the payload.</summary>
    public static uint Checksum(byte* header, byte* payload, int payloadLength)
    {
        var words = (ulong*)header;
        uint crc = Crc32C.Update(~0u, Unsafe.ReadUnaligned<ulong>(words));
        crc = Crc32C.Update(crc, (ulong)Unsafe.ReadUnaligned<uint>(words + 1));
        crc = Crc32C.Update(crc, header + 16, 112 - 16);
        crc = Crc32C.Update(crc, 0ul);
        crc = Crc32C.Update(crc, 0ul);
        return ~Crc32C.Update(crc, payload, payloadLength);
    }

    /// <summary>
    /// Judges a received frame. When it answers None, then: magic, version, type, granule and encoding are known;
    /// payload, fragment and message lengths agree with each other and with the type; fragment <c>i</c> starts at
    /// <c>i</c> times the size of all but the last; the page range is not empty, within one extent and within the
    /// largest segment; of a write of many pages each fragment is one; the
    /// checksum is right where there is one.
    /// </summary>
    public static FrameFault Check(byte* frame, byte* payload, int payloadLength, bool checksummed)
    {
        var header = (FrameHeader*)frame;
        if (header->Magic != FrameHeader.MagicValue)
            return FrameFault.Magic;
        if (header->Version != FrameHeader.CurrentVersion)
            return FrameFault.Version;
        if (header->Granule != Layout.PageShift)
            return FrameFault.Granule;
        if (header->Length != payloadLength)
            return FrameFault.Length;
        FrameFault fault = CheckType(header);
        if (fault == FrameFault.None)
            fault = CheckFragment(header);
        if (fault != FrameFault.None)
            return fault;
        return checksummed && ((PlainFrame*)header)->Checksum != Checksum(frame, payload, payloadLength)
            ? FrameFault.Checksum
            : FrameFault.None;
    }

    private static FrameFault CheckType(FrameHeader* header)
    {
        var pages = (PageRange*)header;
        switch (header->Type)
        {
            case FrameType.Read or FrameType.Trim or FrameType.ListVersions:
                return header->MessageLength != 0 ? FrameFault.Length : CheckRange(pages);
            case FrameType.Write when pages->PageCount > 1:
                if (header->Encoding != PayloadEncoding.Raw)
                    return FrameFault.Encoding;
                if (pages->PageCount > WritePagesMax)
                    return FrameFault.Range;
                bool each = header->FragmentCount == pages->PageCount && header->Length == Layout.PageSize;
                return !each || header->MessageLength != pages->PageCount * Layout.PageSize
                    ? FrameFault.Length
                    : CheckRange(pages);
            case FrameType.Write:
            case FrameType.ReadAnswer:
                if (header->Encoding > PayloadEncoding.Zero)
                    return FrameFault.Encoding;
                bool image =
                    header->Encoding == PayloadEncoding.Raw
                    && (((PageData*)header)->Status == PageStatus.Ok || header->Type == FrameType.Write);
                if (header->MessageLength != (image ? Layout.PageSize : 0))
                    return FrameFault.Length;
                bool run =
                    header->Type == FrameType.ReadAnswer
                    && header->Encoding == PayloadEncoding.Zero
                    && (header->Flags & FrameFlags.Copy) != 0;
                return pages->PageCount != 1 && !run ? FrameFault.Range : CheckRange(pages);
            case FrameType.WriteAnswer or FrameType.TrimAnswer:
                return header->MessageLength != 0 ? FrameFault.Length : CheckRange(pages);
            case FrameType.Hello or FrameType.HelloAnswer when (header->Flags & FrameFlags.Probe) != 0:
                return header->FragmentCount != 1 || header->MessageLength > Layout.PageSize
                    ? FrameFault.Length
                    : FrameFault.None;
            case FrameType.Fence or FrameType.FenceAnswer or FrameType.Hello or FrameType.HelloAnswer:
            case FrameType.ListSegments
            or FrameType.ListExtents
            or FrameType.ListPages
            or FrameType.Sign
            or FrameType.Cut
            or FrameType.CutAnswer:
                return header->MessageLength != 0 ? FrameFault.Length : FrameFault.None;
            case FrameType.Control or FrameType.ControlAnswer:
                return header->MessageLength > ControlMessageBytesMax ? FrameFault.Length : FrameFault.None;
            case FrameType.ListSegmentsAnswer
            or FrameType.ListExtentsAnswer
            or FrameType.ListPagesAnswer
            or FrameType.ListVersionsAnswer:
                // One frame says all that it says.
                return header->FragmentCount != 1 || header->MessageLength > Layout.PageSize
                    ? FrameFault.Length
                    : FrameFault.None;
            default:
                return FrameFault.Type;
        }
    }

    private static FrameFault CheckRange(PageRange* pages)
    {
        if (pages->PageCount == 0 || pages->FirstPage >= PagesMax)
            return FrameFault.Range;
        uint inExtent = (uint)pages->FirstPage & (Layout.PagesPerExtent - 1);
        return inExtent + pages->PageCount > Layout.PagesPerExtent ? FrameFault.Range : FrameFault.None;
    }

    private static FrameFault CheckFragment(FrameHeader* header)
    {
        uint index = header->FragmentIndex,
            count = header->FragmentCount,
            offset = header->FragmentOffset,
            length = header->Length;
        if (index >= count)
            return FrameFault.Fragment;
        if (count == 1)
            return offset == 0 && length == header->MessageLength ? FrameFault.None : FrameFault.Fragment;
        uint each = FragmentSize(header);
        if (length == 0 || each == 0 || offset != index * each)
            return FrameFault.Fragment;
        bool last = index == count - 1;
        if (last ? length > each || offset + length != header->MessageLength : length != each)
            return FrameFault.Fragment;
        // The count is the one that this size gives: no room for overlapping or missing ends.
        return (header->MessageLength + each - 1) / each == count ? FrameFault.None : FrameFault.Fragment;
    }

    /// <summary>The size of all fragments of this frame's message but the last.</summary>
    public static uint FragmentSize(FrameHeader* header) =>
        header->FragmentIndex < header->FragmentCount - 1 || header->FragmentIndex == 0
            ? header->Length
            : header->FragmentOffset / header->FragmentIndex;
}
