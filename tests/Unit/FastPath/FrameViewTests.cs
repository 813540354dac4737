using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.Unit.FastPath;

/// <summary>Each typed view names the bytes that docs/internals/protocol.md assigns to its message.</summary>
public sealed unsafe partial class FrameViewTests
{
    // Offset and size in bytes. This is the wire format: released programs depend on these numbers.
    private const string Layouts = """
        AnyReply: RequestSlot 48+4, RequestCounter 52+4, Segment 56+8, Status 98+2, Credits 102+2
        AnyRequest: RequestSlot 48+4, RequestCounter 52+4, Segment 56+8, Engine 102+1, ExtraCredits 103+1
        CloneRequest: PageCount 10+2, Segment 56+8, FirstPage 64+8, Version 72+16, SourceSegment 88+8
        ControlFrame: RequestSlot 48+4, RequestCounter 52+4, PartOffset 64+8, LongReplyId 72+8, MessageCrc 80+8,
            Error 98+2
        CutReply: RequestCounter 52+4, SnapshotPoint 56+8, Status 98+2
        CutRequest: Step 48+4, RequestCounter 52+4, SnapshotPoint 56+8, HoldNs 80+8, RequiredViewIndex 88+8
        EncryptedFrame: KeyId 12+4
        FenceReply: WriteToken 72+8, ViewIndex 80+8, Status 98+2
        FenceRequest: RequestSlot 48+4, Segment 56+8, WriteToken 72+8, RequiredViewIndex 80+8, ConfirmedSequence 88+8
        HeartbeatFrame: DelayMs 10+2, Silo 48+4, Role 52+4, SentNs 56+8, HeartbeatsReceived 64+8, EchoNs 72+8,
            ControlProgress 80+8, WantsReply 88+8
        HelloReply: WritePagesMax 10+2, RequestSlot 48+4, UsedBytes 80+8, SecurityMode 88+8
        HelloRequest: RequestSlot 48+4
        IncompleteReply: WriteToken 72+8, MissingFragments 80+8
        KeysFrame: KeyId 48+4, RefusedEcho 72+8, Features 80+8
        ListPagesReply: EntryCount 10+2, NextCursor 64+8, ViewIndex 80+8
        ListPagesRequest: Segment 56+8, Cursor 64+8, WriteToken 72+8, RequiredViewIndex 80+8, EndExtent 88+4,
            FirstExtent 92+4
        ListReply: EntryCount 10+2, NextCursor 64+8
        ListRequest: Cursor 64+8, RequiredViewIndex 88+8
        ListVersionsReply: EntryCount 10+2, Segment 56+8, FirstPage 64+8
        ListVersionsRequest: PageCount 10+2, Segment 56+8, FirstPage 64+8, RequiredViewIndex 88+8
        PageData: PageCount 10+2, RequestSlot 48+4, RequestCounter 52+4, Segment 56+8, FirstPage 64+8, Version 72+16,
            Status 98+2
        PageRange: PageCount 10+2, Segment 56+8, FirstPage 64+8
        PageReply: FirstPage 64+8, EngineCount 88+8
        PlainFrame: Checksum 12+4
        ProbeReply: ProgramId 52+4
        ProbeRequest: ProgramId 52+4, Notice 98+2
        ReadReply: PageCount 10+2, Segment 56+8, Page 64+8, Version 72+16
        ReadRequest: PageCount 10+2, RequestSlot 48+4, RequestCounter 52+4, Segment 56+8, FirstPage 64+8,
            WriteToken 72+8, FragmentMask 80+8, ConfirmedSequence 88+8
        TimingFrame: SentNs 80+8
        TrimRequest: PageCount 10+2, Segment 56+8, FirstPage 64+8, Version 72+16, ConfirmedSequence 88+8
        VersionRefusal: Error 98+2
        WriteReply: PageCount 10+2, FirstPage 64+8, Version 72+16
        WriteRequest: PageCount 10+2, RequestSlot 48+4, RequestCounter 52+4, Segment 56+8, FirstPage 64+8,
            Version 72+16, ConfirmedSequence 88+8
        """;

    /// <summary>Every struct that overlays a header with fields of its own.</summary>
    internal static readonly Type[] Views =
    [
        .. typeof(FrameHeader)
            .Assembly.GetTypes()
            .Where(static type => type.IsExplicitLayout && type.GetField("Header")?.FieldType == typeof(FrameHeader))
            .OrderBy(static type => type.Name, StringComparer.Ordinal),
    ];

    [Fact]
    public void Every_field_of_every_view_has_its_offset_and_size() =>
        Assert.Equal(
            Continuation().Replace(Layouts, " ").Split('\n'),
            Views.Select(static view =>
                $"{view.Name}: {string.Join(", ", FieldsOf(view).Select(static f => $"{f.Name} {f.Offset}+{f.Size}"))}"
            )
        );

    [Fact]
    public void A_view_covers_exactly_the_header_and_names_no_byte_twice() => Assert.All(Views, static view =>
        {
            Assert.False(view.IsPublic);
            Assert.Equal(FrameHeader.Size, RuntimeHelpers.SizeOf(view.TypeHandle));
            Assert.Equal(0, OffsetOf(view.GetField("Header")!));
            int[] bytes = [.. FieldsOf(view).SelectMany(static f => Enumerable.Range(f.Offset, f.Size))];
            Assert.Equal(bytes.Distinct(), bytes);
        });

    [Fact]
    public void Each_named_offset_is_that_of_the_public_field() =>
        Assert.All(typeof(HeaderOffsets).GetFields(), static offset =>
            Assert.Equal((int)Marshal.OffsetOf<FrameHeader>(offset.Name), offset.GetRawConstantValue())
        );

    [Fact]
    public void Packet_filters_read_the_fields_of_the_views()
    {
        Assert.Equal(AnyRequest.EngineOffset, OffsetOf(typeof(AnyRequest).GetField(nameof(AnyRequest.Engine))!));
        Assert.Equal(KeysFrame.KeyIdOffset, OffsetOf(typeof(KeysFrame).GetField(nameof(KeysFrame.KeyId))!));
        Assert.Equal(
            EncryptedFrame.KeyIdOffset,
            OffsetOf(typeof(EncryptedFrame).GetField(nameof(EncryptedFrame.KeyId))!)
        );
    }

    [Fact]
    public void Fields_that_join_or_split_those_of_the_header_keep_their_order()
    {
        var header = new FrameHeader
        {
            Token = 3,
            Sequence = 4,
            Confirmed = (5UL << 32) | 6,
        };
        Assert.Equal(new PageVersion(3, 4), ((WriteRequest*)&header)->Version);
        var list = (ListPagesRequest*)&header;
        Assert.Equal((5u, 6u), (list->FirstExtent, list->EndExtent));
    }

    private static IEnumerable<(string Name, int Offset, int Size)> FieldsOf(Type view) =>
        from field in view.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        where field.Name != "Header"
        orderby OffsetOf(field)
        select (field.Name, OffsetOf(field), RuntimeHelpers.SizeOf(field.FieldType.TypeHandle));

    private static int OffsetOf(FieldInfo field) => field.GetCustomAttribute<FieldOffsetAttribute>()!.Value;

    [GeneratedRegex(@"\n +")]
    private static partial Regex Continuation();
}
