using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>
/// For code that treats the requests of all clients alike. Cut, Sign and Keys use these bytes differently.
/// </summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct AnyRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    /// <summary>With the session and the counter, identifies a request and its retransmissions.</summary>
    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    /// <summary>0 for none.</summary>
    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    /// <summary>The engine of the silo that the frame is steered to. Valid in a request of any type.</summary>
    [FieldOffset(HeaderOffsets.Credits)]
    public byte Engine;

    /// <summary>In a page request: more credits that a long path needs, in units of <see cref="CreditUnit"/>.</summary>
    [FieldOffset(HeaderOffsets.Credits + 1)]
    public byte ExtraCredits;

    public const int CreditUnit = 64;

    /// <summary>For packet filters.</summary>
    public const int EngineOffset = HeaderOffsets.Credits;
}

/// <summary>For code that treats the replies to all requests alike, except those to Control and Keys.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal unsafe struct AnyReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Status)]
    public PageStatus Status;

    /// <summary>Pages that the client may have in flight to this silo; 0 for unknown.</summary>
    [FieldOffset(HeaderOffsets.Credits)]
    public ushort Credits;

    /// <summary>Repeats the fields by which the sender recognizes its request, whatever they mean to it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void EchoIdentity(FrameHeader* request)
    {
        Header.Session = request->Session;
        Header.Slot = request->Slot;
        Header.Counter = request->Counter;
        Header.Segment = request->Segment;
        Header.Page = request->Page;
        Header.Shard = request->Shard;
    }

    /// <summary>Makes this the reply to all that the request covers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void EchoCount(FrameHeader* request) => Header.Count = request->Count;
}

/// <summary>The pages of a Read, Write, Trim or ListVersions, or of a reply to one of the first three.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct PageRange
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;
}

/// <summary>A frame that carries a page or a fragment of one: a Write, or the reply to a Read.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct PageData
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;

    /// <summary>Ok in a Write.</summary>
    [FieldOffset(HeaderOffsets.Status)]
    public PageStatus Status;
}

/// <summary>A reply to a Read, Write or Trim, including a refusal.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct PageReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    /// <summary>How many engines requests can be steered to; 0 for unknown.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong EngineCount;
}
