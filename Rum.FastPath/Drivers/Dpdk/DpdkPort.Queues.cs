using System.Runtime.InteropServices;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Dpdk;

/// <content>The data path.</content>
internal sealed unsafe partial class DpdkPort
{
    // Some drivers keep the interrupt mask of all queues in one word.
    private readonly Lock _interruptGate = new();

    // One for each queue, contended only by a reset and a bond's own packets. Ports in memory have neither.
    private Lock[] _receiveGates = [],
        _sendGates = [];

    /// <summary>Takes buffers from a queue; returns how many.</summary>
    internal int Receive(ushort queue, void** buffers, int most)
    {
        if (_receiveGates.Length == 0)
            return NativeMethods.rum_dpdk_receive(Id, queue, buffers, (ushort)most);
        lock (_receiveGates[queue])
            return _resetting ? 0 : NativeMethods.rum_dpdk_receive(Id, queue, buffers, (ushort)most);
    }

    /// <summary>Hands buffers to a queue; returns how many it took.</summary>
    internal int Send(ushort queue, void** buffers, int count)
    {
        if (_sendGates.Length == 0)
            return NativeMethods.rum_dpdk_send(Id, queue, buffers, (ushort)count);
        using Lock.Scope held = _sendGates[queue].EnterScope();
        if (_resetting)
            return 0;
        if (_rings.Length == 0)
            return NativeMethods.rum_dpdk_send(Id, queue, buffers, (ushort)count);
        // The driver ignores this error of its socket.
        Marshal.SetLastSystemError(0);
        int taken = NativeMethods.rum_dpdk_send(Id, queue, buffers, (ushort)count);
        if (Marshal.GetLastSystemError() == Linux.Errno.ENOBUFS)
            _rings[queue].DropRefused();
        return taken;
    }

    /// <summary>Sends one short Ethernet frame, or loses it. Any thread.</summary>
    internal void SendCopy(ReadOnlySpan<byte> frame)
    {
        void* buffer;
        if (NativeMethods.rum_dpdk_alloc(SendPool, &buffer, 1) != 0)
            return;
        frame.CopyTo(new Span<byte>(new Mbuf(buffer).Data, frame.Length));
        new Mbuf(buffer).SetLength(frame.Length);
        if (Send(0, &buffer, 1) == 0)
            NativeMethods.rum_dpdk_free(&buffer, 1);
    }

    /// <summary>What becomes readable when a queue has packets, or -1.</summary>
    internal int DescriptorOf(int queue)
    {
        if (queue < KernelSockets.Count)
            return KernelSockets[queue];
        lock (_interruptGate)
            return Interrupts && !_resetting ? NativeMethods.rum_dpdk_interrupt_descriptor(Id, (ushort)queue) : -1;
    }

    /// <summary>Turns a receive queue's interrupt on or off. False: the driver refuses.</summary>
    internal bool TrySetInterrupt(int queue, bool enabled)
    {
        using Lock.Scope held = _interruptGate.EnterScope();
        if (_resetting)
            return true;
        return enabled
            ? NativeMethods.rum_dpdk_interrupt_enable(Id, (ushort)queue) == 0
            : NativeMethods.rum_dpdk_interrupt_disable(Id, (ushort)queue) == 0;
    }

    private Lock[] NewGates() =>
        [.. Enumerable.Range(0, InMemory ? 0 : Queues).Select(static _ => CacheLines.Apart(static () => new Lock()))];
}
