namespace Rum.FastPath.Linux;

/// <summary>The socket options of UDP's segmentation and receive offload (<c>udp(7)</c>).</summary>
internal static unsafe class UdpOffload
{
    public const int SOL_UDP = 17;
    public const int UDP_SEGMENT = 103;
    public const int UDP_GRO = 104;

    /// <summary>
    /// Whether the kernel knows UDP_SEGMENT. One that does not, such as a sandbox's, would ignore the request and send
    /// the whole message as one datagram.
    /// </summary>
    public static bool CanSegment(int socket)
    {
        int bytes;
        uint length = sizeof(int);
        return Sockets.getsockopt(socket, SOL_UDP, UDP_SEGMENT, &bytes, &length) == 0;
    }
}
