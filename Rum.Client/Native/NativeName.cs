using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Native;

/// <summary><c>rum_name_info</c> of rum.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct NativeName
{
    internal ulong Version;
    internal long Size;
    internal int Published;
    internal fixed byte Name[SegmentTag.NameBytesMax + 1];
    internal fixed byte Kind[16];
    internal fixed byte Key[SegmentKey.TextLength + 1];
}
