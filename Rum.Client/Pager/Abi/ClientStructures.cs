using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Abi;

// The structures of ClientExports.cs. The same fields in the same order as in Rum.Client/Native; a test of the .NET
// API compares their sizes.

/// <summary>What rum_client_allocate is asked for.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ClientAllocation
{
    internal long Bytes;
    internal ulong KeyHigh;
    internal ulong KeyLow;
    internal int Flags;
    internal ushort Silo0;
    internal ushort Silo1;
    internal ushort Silo2;
    internal ushort Silo3;
    internal ushort Silo4;

    internal readonly SiloSet Silos() =>
        new(new SiloId(Silo0), new SiloId(Silo1), new SiloId(Silo2), new SiloId(Silo3), new SiloId(Silo4));
}

/// <summary>A segment as it is mapped.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ClientSegment
{
    internal nint Address;
    internal long Length;
    internal ulong Id;
    internal int ReadOnly;
    internal int Published;
}
