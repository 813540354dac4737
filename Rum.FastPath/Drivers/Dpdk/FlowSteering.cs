using System.Numerics;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// Makes a NIC's RSS deliver each request to the queue of its engine, which the low bits of its UDP source port name
/// (<see cref="EthernetFraming.FlowPorts"/>). It needs a power of two of engines, each with one queue.
/// </summary>
/// <remarks>
/// With a key that has a single bit, the Toeplitz hash is a window of its input in reverse. The window is placed so
/// that the hash ends with those bits. The default redirection table takes them as the queue, so it stays unchanged.
/// </remarks>
internal static class FlowSteering
{
    // The input is the source address, the destination address, the source port and the destination port.
    private const int SourcePortEnd = 32 + 32 + 16,
        HashBits = 32;

    /// <summary>The bit to set in the key, counted from the first byte's highest; 0 if no key steers so many.</summary>
    internal static uint KeyBit(int engines) =>
        engines > 1 && BitOperations.IsPow2(engines)
            ? (uint)(SourcePortEnd - BitOperations.Log2((uint)engines) + HashBits - 1)
            : 0;

    /// <summary>The queues at which an engine's requests arrive with that key. Without it, any are as good.</summary>
    internal static QueueShare QueuesOf(int engine, int engines)
    {
        if (!BitOperations.IsPow2(engines))
            return new((ushort)engine, engines);
        int queue = 0;
        for (int bit = 1; bit < engines; bit *= 2)
            queue = 2 * queue + ((engine & bit) == 0 ? 0 : 1);
        return new((ushort)queue, engines);
    }

    /// <summary>
    /// The flow of a request that an agent forwards for a program. The engine stays in its low bits, and the others
    /// tell programs apart.
    /// </summary>
    /// <param name="engines">More than the highest engine that any request has named.</param>
    internal static int FlowOf(int program, int engine, int engines) =>
        (program * (int)BitOperations.RoundUpToPowerOf2((uint)engines) + engine) % EnginePlace.CountMax;
}
