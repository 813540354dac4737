using System.Runtime.InteropServices;

namespace Rum.Core;

/// <summary>A file or folder of a directory, as librum.so describes it to the .NET API.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct FileFacts
{
    /// <summary>The same for all holders of the file in a process, for as long as it has one.</summary>
    public nint Handle;

    /// <summary>Unique in its directory while the file exists. The root has 1.</summary>
    public long Number;

    public uint Mode;

    /// <summary>How many names it has.</summary>
    public uint Links;

    public long Length;

    /// <summary>The part of its length that is not known to be a hole.</summary>
    public long StoredBytes;

    public FileStamps Stamps;

    public readonly uint Kind => Mode & FileModes.KindMask;
}
