namespace Rum.FastPath.Linux;

/// <summary>One instruction of the classic packet filter (linux/filter.h). 8 bytes.</summary>
internal readonly struct sock_filter(ushort code, uint k, byte yes = 0, byte no = 0)
{
    public readonly ushort code = code;
    public readonly byte jt = yes;
    public readonly byte jf = no;
    public readonly uint k = k;
}

/// <summary>A program of them. 16 bytes.</summary>
internal unsafe struct sock_fprog
{
    public ushort len;
    public sock_filter* filter;
}

/// <summary>What of the classic packet filter is used, and the socket options around it.</summary>
internal static class SocketFilter
{
    public const int SO_ATTACH_FILTER = 26;
    public const int SO_DETACH_FILTER = 27;
    public const int SO_MEMINFO = 55;
    internal const int SO_REUSEPORT = 15;
    internal const int SO_ATTACH_REUSEPORT_CBPF = 51;

    /// <summary>Numbers that SO_MEMINFO gives; the last one is that of datagrams dropped.</summary>
    public const int MemoryFigures = 9;

    /// <summary>A = the big-endian word at k of the datagram, UDP header included.</summary>
    public const ushort LoadWord = 0x20;

    /// <summary>A = the datagram's length, UDP header included.</summary>
    public const ushort LoadLength = 0x80;

    /// <summary>A = the byte at k.</summary>
    internal const ushort LoadByte = 0x30;

    /// <summary>Whether A is at least k.</summary>
    internal const ushort JumpIfAtLeast = 0x35;

    /// <summary>Returns A.</summary>
    internal const ushort ReturnLoaded = 0x16;

    /// <summary>A *= k.</summary>
    public const ushort Multiply = 0x24;

    /// <summary>A >>= k.</summary>
    public const ushort ShiftRight = 0x74;

    /// <summary>Whether A == k.</summary>
    public const ushort JumpIfEqual = 0x15;

    /// <summary>Whether A and k have a bit in common.</summary>
    public const ushort JumpIfAnySet = 0x45;

    /// <summary>Takes the first k bytes of the datagram; 0 drops it.</summary>
    public const ushort Return = 0x06;

    /// <summary>A random word in the place of one of the datagram.</summary>
    public const uint Random = 0xFFFF_F000 + 56;
}
