using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// The send ring of an af_packet port's socket. When the interface refuses a packet, as veth does with one above its
/// peer's MTU, the kernel tries that packet again for ever and sends nothing after it. This drops it, as a wire would.
/// </summary>
internal sealed unsafe class PacketRing(int socket, int slotBytes, int slots) : IDisposable
{
    // Of struct tpacket2_hdr: its first word is the status, and its second the length.
    private const uint SendRequest = 1;

    // The receive ring, and then the send ring.
    private readonly nuint _bytes = 2 * (nuint)slotBytes * (nuint)slots;
    private byte* _rings;

    /// <summary>Sends what waits in the ring, without the packets that are refused a second time.</summary>
    public void DropRefused()
    {
        for (int i = 0; i < slots && Sockets.send(socket, null, 0, Sockets.MSG_DONTWAIT) < 0; i++)
        {
            if (Marshal.GetLastPInvokeError() != Errno.ENOBUFS || !TryMap())
                return;
            int first = 0;
            while (first < slots && !(*Slot(first) == SendRequest && *Slot(first + slots - 1) != SendRequest))
                first++;
            if (first == slots)
                return;
            // The kernel skips a malformed packet, because DPDK sets PACKET_LOSS.
            Slot(first)[1] = 0;
        }
    }

    public void Dispose()
    {
        if (_rings != null)
            _ = Mappings.munmap(_rings, _bytes);
        _rings = null;
    }

    private uint* Slot(int index) => (uint*)(_rings + ((long)(slots + (index % slots)) * slotBytes));

    private bool TryMap()
    {
        if (_rings != null)
            return true;
        void* rings = Mappings.mmap(
            null,
            _bytes,
            Mappings.PROT_READ | Mappings.PROT_WRITE,
            Mappings.MAP_SHARED,
            socket,
            0
        );
        _rings = rings == Mappings.MAP_FAILED ? null : (byte*)rings;
        return _rings != null;
    }
}
