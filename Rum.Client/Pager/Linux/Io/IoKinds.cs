namespace Rum.Pager.Linux;

/// <summary>What is known of a process's I/O. Preload/protocol.h explains the values.</summary>
[Flags]
internal enum IoKinds : uint
{
    Unseen = 1,
    RingSeen = 2,
    RingRegisters = 4,
    Searched = 8,
    Unfollowed = 16,
}
