using System.Runtime.InteropServices;

namespace Rum.Native;

/// <summary><c>struct rum_client_segment</c>: a segment as it is mapped now.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct NativeSegment
{
    /// <summary>Its first byte.</summary>
    internal nint Address;

    /// <summary>Its length in bytes.</summary>
    internal long Length;

    /// <summary>Its number in the cluster.</summary>
    internal ulong Id;

    /// <summary>1: stores fail.</summary>
    internal int ReadOnly;

    /// <summary>1: it is a published version.</summary>
    internal int Published;
}
