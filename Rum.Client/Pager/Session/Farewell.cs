using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// A process that exits without rum_end may touch its memory until it is gone, so its session is closed from outside
/// (Native/farewell.c), by a frame that is made here.
/// </summary>
internal static class Farewell
{
    private static readonly TimeSpan LeaderPatience = TimeSpan.FromMilliseconds(500);

    public static void Prepare(ICouncilSession council)
    {
        IPEndPoint[] silos =
        [
            .. council
                .View.Members.Where(static member => member.State != MemberState.Left)
                .Select(static member => IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? at) ? at : null)
                .OfType<IPEndPoint>(),
        ];
        if (silos.Length == 0)
            return;
        SessionId session = council.Session;
        byte[] request = new byte[RequestCodec.BytesMax];
        int length = RequestCodec.Encode(request, new Heartbeat(session));
        IDriver way = ProcessKeys.Seal(UdpDriver.Toward(silos));
        using var client = new ControlClient(way, [.. silos.Select(UdpPeer.From)], ControlClientOptions.ForCouncil);
        client.Generation = council.View.FrameGeneration;
        // A silo that is merely busy is told all the same; who has ended the session needn't be.
        if (
            client.Call(session, request.AsSpan(0, length), LeaderPatience).Error
            is not (RumError.None or RumError.Unavailable)
        )
            return;
        length = RequestCodec.Encode(request, new CommandRequest(default, new CloseSession(session)));
        byte[] frame = FrameRecorder.Record(client.Current, client.Generation, session, request.AsSpan(0, length));
        // It goes from another socket, when this one is gone; its packet number is its own all the same.
        if (way is SealedDriver keyed)
            frame = keyed.SealAside(client.Current, frame);
        if (frame.Length == 0)
            return;
        SocketAddress address = UdpPeer.ToEndPoint(client.Current).Serialize();
        Host.SendAtEnd(frame, address.Buffer.Span[..address.Size]);
    }
}
