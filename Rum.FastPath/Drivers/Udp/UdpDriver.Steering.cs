using System.Runtime.InteropServices;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Udp;

/// <content>Several sockets at one port, among which the kernel chooses by the engine that a request names.</content>
public sealed unsafe partial class UdpDriver
{
    /// <summary>
    /// Opens a socket for each further engine; none where the kernel cannot steer. This socket was bound without
    /// SO_REUSEPORT, so a second silo at its address is still refused.
    /// </summary>
    internal UdpDriver[] Share(int engines)
    {
        List<UdpDriver> others = [];
        try
        {
            if (!Sockets.TrySetOption(_fd, Sockets.SOL_SOCKET, SocketFilter.SO_REUSEPORT, 1))
                return [];
            while (others.Count < engines - 1)
                others.Add(
                    CacheLines.Apart(() => new UdpDriver(LocalEndPoint, _maxPayload, _options, sharesPort: true))
                );
            if (TrySteer(engines))
                return [.. others];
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
        ReadOnlySpan<sock_filter> program =
        [
            new(SocketFilter.LoadByte, (uint)Marshal.OffsetOf<FrameHeader>(nameof(FrameHeader.Type))),
            new(SocketFilter.JumpIfAnySet, (uint)FrameType.Answer, yes: 3),
            new(SocketFilter.LoadByte, AnyRequest.EngineOffset),
            new(SocketFilter.JumpIfAtLeast, (uint)engines, yes: 1),
            new(SocketFilter.ReturnLoaded, 0),
            new(SocketFilter.Return, 0),
        ];
        fixed (sock_filter* start = program)
        {
            var whole = new sock_fprog { len = (ushort)program.Length, filter = start };
            const int Option = SocketFilter.SO_ATTACH_REUSEPORT_CBPF;
            return Sockets.setsockopt(_fd, Sockets.SOL_SOCKET, Option, &whole, (uint)sizeof(sock_fprog)) == 0;
        }
    }
}
