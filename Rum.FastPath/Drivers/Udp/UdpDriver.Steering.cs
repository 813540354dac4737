using System.Runtime.InteropServices;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Udp;

/// <content>Several sockets at one port, among which the kernel chooses by a frame's type and engine.</content>
internal sealed unsafe partial class UdpDriver
{
    private ControlSocket? _control;

    /// <summary>
    /// Opens its <see cref="ControlSocket"/>, and returns a socket for each further engine; none of them where the
    /// kernel cannot steer. This socket was bound without SO_REUSEPORT, so a second silo is still refused.
    /// </summary>
    internal UdpDriver[] Share(int engines)
    {
        List<UdpDriver> others = [];
        try
        {
            if (!Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, SocketFilter.SO_REUSEPORT, 1))
                return [];
            while (others.Count < engines)
                others.Add(
                    CacheLines.Apart(() => new UdpDriver(LocalEndPoint, _maxPayload, _options, sharesPort: true))
                );
            if (TrySteer(engines))
            {
                _control = new ControlSocket(others[^1], _fd);
                return [.. others[..^1]];
            }
        }
        catch (ErrnoException)
        {
            // The first engine then receives for all.
        }
        others.ForEach(static other => other.Dispose());
        return [];
    }

    // The program sees the datagram without its UDP header, and returns a socket's place in the order of binding.
    private bool TrySteer(int engines)
    {
        uint type = (uint)Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Type));
        ReadOnlySpan<sock_filter> program =
        [
            new(SocketFilter.LoadByte, type),
            new(SocketFilter.JumpIfEqual, (uint)PieceHeader.PieceType, no: 2),
            new(SocketFilter.LoadByte, PieceHeader.EngineOffset),
            new(SocketFilter.JumpIfAtLeast, 0, yes: 2),
            new(SocketFilter.JumpIfAnySet, (uint)FrameType.Answer, yes: 4),
            new(SocketFilter.LoadByte, AnyRequest.EngineOffset),
            new(SocketFilter.JumpIfAtLeast, (uint)engines, yes: 2),
            new(SocketFilter.JumpIfEqual, 0, yes: 1),
            new(SocketFilter.ReturnLoaded, 0),
            // What is left is the first engine's.
            new(SocketFilter.LoadByte, type),
            new(SocketFilter.JumpIfEqual, (uint)FrameType.Control, yes: 5),
            new(SocketFilter.JumpIfEqual, (uint)FrameType.Sign, yes: 4),
            new(SocketFilter.JumpIfEqual, (uint)FrameType.Hello, yes: 3),
            new(SocketFilter.JumpIfEqual, (uint)FrameType.Keys, yes: 2),
            new(SocketFilter.JumpIfEqual, (uint)FrameType.KeysAnswer, yes: 1),
            new(SocketFilter.Return, 0),
            new(SocketFilter.Return, (uint)engines),
        ];
        fixed (sock_filter* start = program)
        {
            var whole = new sock_fprog { len = (ushort)program.Length, filter = start };
            const int Option = SocketFilter.SO_ATTACH_REUSEPORT_CBPF;
            return Sockets.setsockopt(_fd, Sockets.SOL_SOCKET, Option, &whole, (uint)sizeof(sock_fprog)) == 0;
        }
    }
}
