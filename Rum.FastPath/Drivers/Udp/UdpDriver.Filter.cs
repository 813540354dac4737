using System.Buffers.Binary;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <content>A program of the kernel's packet filter, which runs before a datagram is queued.</content>
internal sealed unsafe partial class UdpDriver : IFilteringDriver
{
    private const int UdpHeader = 8;

    /// <inheritdoc/>
    public uint FramesLost
    {
        get
        {
            uint* figures = stackalloc uint[SocketFilter.MemoryFigures];
            uint length = SocketFilter.MemoryFigures * sizeof(uint);
            return
                Sockets.getsockopt(_fd, Sockets.SOL_SOCKET, SocketFilter.SO_MEMINFO, figures, &length) == 0
                && length == SocketFilter.MemoryFigures * sizeof(uint)
                ? figures[SocketFilter.MemoryFigures - 1] + (_control?.Socket.FramesLost ?? 0)
                : 0;
        }
    }

    /// <inheritdoc/>
    /// <remarks>Where the system permits no filter all frames go on to come.</remarks>
    public void SetFilter(FrameFilter? filter)
    {
        _control?.Socket.SetFilter(filter);
        if (filter is null)
        {
            Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, SocketFilter.SO_DETACH_FILTER, 0);
            return;
        }
        (FrameMark mark, int roots) = (filter.Mark, filter.Roots.Count);
        // Jumps are counted from the next line. A load behind the datagram's end drops it.
        ReadOnlySpan<sock_filter> program =
        [
            new(SocketFilter.LoadWord, UdpHeader + EncryptedFrame.KeyIdOffset),
            new(SocketFilter.Multiply, mark.Factor),
            new(SocketFilter.ShiftRight, FrameMark.Shift),
            new(SocketFilter.JumpIfEqual, mark.Value, yes: (byte)(11 + roots)),
            new(SocketFilter.LoadWord, UdpHeader + KeysFrame.KeyIdOffset),
            new(SocketFilter.Multiply, mark.Factor),
            new(SocketFilter.ShiftRight, FrameMark.Shift),
            new(SocketFilter.JumpIfEqual, mark.Value, yes: (byte)(7 + roots)),
            new(SocketFilter.LoadLength, 0),
            new(
                SocketFilter.JumpIfEqual,
                (uint)(UdpHeader + FrameHeader.Size + filter.HandshakeBytes),
                no: (byte)(1 + roots)
            ),
            new(SocketFilter.LoadWord, UdpHeader + FrameHeader.Size),
            .. filter.Roots.Select(
                (root, i) =>
                    new sock_filter(
                        SocketFilter.JumpIfEqual,
                        BinaryPrimitives.ReverseEndianness((uint)root),
                        yes: (byte)(roots - i + 1)
                    )
            ),
            new(SocketFilter.LoadWord, SocketFilter.Random),
            new(SocketFilter.JumpIfAnySet, (1u << filter.OtherOdds) - 1, yes: 3, no: 2),
            new(SocketFilter.LoadWord, SocketFilter.Random),
            new(SocketFilter.JumpIfAnySet, (1u << filter.HandshakeOdds) - 1, yes: 1),
            new(SocketFilter.Return, uint.MaxValue),
            new(SocketFilter.Return, 0),
        ];
        fixed (sock_filter* start = program)
        {
            var whole = new sock_fprog { len = (ushort)program.Length, filter = start };
            _ = Sockets.setsockopt(
                _fd,
                Sockets.SOL_SOCKET,
                SocketFilter.SO_ATTACH_FILTER,
                &whole,
                (uint)sizeof(sock_fprog)
            );
        }
    }
}
