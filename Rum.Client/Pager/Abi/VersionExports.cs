using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>Entry points that publish, follow, list and grant names, for Native/versions.c and the .NET API.</summary>
internal static unsafe class VersionExports
{
    private static SegmentVersions Versions => ProcessRuntime.Current.Versions;

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_draft")]
    private static int Draft(byte* name, nuint size, uint flags, nint* address) =>
        LastError.Try(() =>
        {
            (UInt128 key, SegmentTag? tag) = SegmentExports.ResolveNew(name);
            *address = Versions
                .CreateDraft(size, key, tag, default, Arguments.FlagsOf(flags), Arguments.CopiesOf(flags))
                .Address;
        });

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_draft_clone")]
    private static int DraftClone(byte* name, nint* address, long* size) =>
        LastError.Try(() =>
        {
            (UInt128 key, SegmentTag? tag) = SegmentExports.Resolve(Arguments.ReadName(name));
            MappedSegment draft = Versions.CloneDraft(key, tag);
            (*address, *size) = (draft.Address, draft.Bytes);
        });

    /// <summary>A request for 0 bytes asks for a clone.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_draft")]
    private static int ClientDraft(ClientAllocation* request, ClientSegment* segment, byte* name) =>
        LastError.Try(() =>
        {
            var key = new UInt128(request->KeyHigh, request->KeyLow);
            SegmentTag? tag = ClientExports.TagOf(name, (int)SegmentKind.Segment);
            uint flags = (uint)request->Flags;
            *segment = ClientExports.Describe(
                request->Bytes == 0
                    ? Versions.CloneDraft(key, tag)
                    : Versions.CreateDraft(
                        (nuint)request->Bytes,
                        key,
                        tag,
                        request->Silos(),
                        Arguments.FlagsOf(flags),
                        Arguments.CopiesOf(flags)
                    )
            );
        });

    [UnmanagedCallersOnly(EntryPoint = "rum_client_publish")]
    private static int Publish(nint draft, int kind, ulong* version) =>
        LastError.Try(() => *version = Versions.Publish(draft, (SegmentKind)kind).Value);

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_open_next")]
    private static int OpenNext(byte* name, ulong* version, double seconds, nint* address, long* size) =>
        LastError.Try(() =>
        {
            (UInt128 key, SegmentTag? tag) = SegmentExports.Resolve(Arguments.ReadName(name));
            MappedSegment next = Versions.OpenNext(key, tag, *version, seconds);
            (*version, *address, *size) = (next.Segment.Value, next.Address, next.Bytes);
        });

    /// <summary>The list is in the order of the names' bytes. The caller frees it.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_list_names")]
    private static int ListNames(byte* prefix, NameInfo** list, int* count) =>
        LastError.Try(() =>
        {
            ReadOnlySpan<byte> wanted = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(prefix);
            var found = new List<(byte[] Name, SegmentInfo Segment)>();
            foreach (SegmentInfo segment in Versions.ListNames())
            {
                byte[] name = Encoding.UTF8.GetBytes(segment.Tag?.KnownName ?? new SegmentKey(segment.Key).ToString());
                if (name.AsSpan().StartsWith(wanted))
                    found.Add((name, segment));
            }

            found.Sort(static (one, other) => one.Name.AsSpan().SequenceCompareTo(other.Name));
            *list = (NameInfo*)NativeMemory.AllocZeroed((nuint)found.Count, (nuint)sizeof(NameInfo));
            *count = found.Count;
            for (int i = 0; i < found.Count; i++)
                Fill(*list + i, found[i].Name, found[i].Segment);
        });

    [UnmanagedCallersOnly(EntryPoint = "rum_client_set_grant")]
    private static int SetGrant(byte* name, byte* tenant, int on) =>
        LastError.Try(() =>
            Versions.SetGrant(
                Marshal.PtrToStringUTF8((nint)name) ?? "",
                Marshal.PtrToStringUTF8((nint)tenant) ?? "",
                on != 0
            )
        );

    private static void Fill(NameInfo* info, byte[] name, SegmentInfo segment)
    {
        (info->Version, info->Size) = (segment.Id.Value, segment.Size);
        info->Published = (segment.Flags & VersionFlags.Published) != 0 ? 1 : 0;
        name.CopyTo(new Span<byte>(info->Name, SegmentTag.NameBytesMax));
        Encoding.UTF8.GetBytes(
            (segment.Tag ?? SegmentTag.Unknown).KindText,
            new Span<byte>(info->Kind, NameInfo.KindBytes - 1)
        );
        Arguments.WriteKey(new SegmentKey(segment.Key), info->Key);
    }

    /// <summary>rum_name_info of rum.h.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct NameInfo
    {
        internal const int KindBytes = 16;

        internal ulong Version;
        internal long Size;
        internal int Published;
        internal fixed byte Name[SegmentTag.NameBytesMax + 1];
        internal fixed byte Kind[KindBytes];
        internal fixed byte Key[SegmentKey.TextLength + 1];
    }
}
